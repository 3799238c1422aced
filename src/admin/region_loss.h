// What the loss of one region would stop in the others, for `rift doctor`. It goes by the present
// voters and owners, and by the keyspace's default levels. Pure.
#pragma once

#include "admin/diagnosis.h"

namespace rift::admin {

// `rebalanced` is the keyspace as a rebalance would leave it. The findings have no topic yet. Empty
// if the keyspace survives the loss of any region. Precondition: regions are in effect.
std::vector<Diagnosis> diagnose_region_loss(const Survey& survey, const topology::Keyspace& rebalanced);

}  // namespace rift::admin
