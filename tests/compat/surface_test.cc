// Verbs, options and public messages are named by programs and scripts, so none may disappear.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>

#include <sstream>

#include "riftkv/v1/admin.pb.h"
#include "riftkv/v1/kv.pb.h"
#include "tests/compat/baseline.h"
#include "tests/integration/program.h"

namespace rift::test {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::FileDescriptor;
using ::testing::IsEmpty;

// Adds every verb, argument and option below `path`, as `--help` lists them.
void add_flags(const Program& program, const std::vector<std::string>& path, Lines& lines) {
  std::vector<std::string> command = path;
  command.emplace_back("--help");
  std::string prefix;
  for (const std::string& word : path) prefix += word + " ";
  std::istringstream help(program.run(command).out);
  std::string section;
  for (std::string line; std::getline(help, line);) {
    if (!line.empty() && line.front() != ' ') section = line.substr(0, line.find(':'));
    if (!line.starts_with("  ") || line.size() < 3 || line[2] == ' ') continue;
    const std::string word = line.substr(2, line.find(' ', 2) - 2);
    if (section == "Options") {
      std::istringstream names(word);
      for (std::string name; std::getline(names, name, ',');) lines.insert(prefix + name);
    } else if (section == "Positionals") {
      lines.insert(prefix + "<" + word + ">");
      // No command line contains this label, and earlier releases had another one.
      if (word == "keyspace") lines.insert(prefix + "<name>");
    } else if (section == "Subcommands") {
      std::vector<std::string> inner = path;
      inner.push_back(word);
      add_flags(program, inner, lines);
    }
  }
}

TEST(Compat, EveryVerbAndOptionIsStillThere) {
  const Folder folder;
  Lines today;
  add_flags(Program(folder), {}, today);
  EXPECT_THAT(gone("flags.txt", today), IsEmpty());
}

std::string type_of(const FieldDescriptor& field) {
  if (field.message_type() != nullptr) return std::string(field.message_type()->full_name());
  if (field.enum_type() != nullptr) return std::string(field.enum_type()->full_name());
  return std::string(field.type_name());
}

void add_enum(const EnumDescriptor& type, Lines& lines) {
  for (int i = 0; i < type.value_count(); ++i)
    lines.insert(fmt::format("{}.{} = {}", type.full_name(), type.value(i)->name(), type.value(i)->number()));
}

void add_message(const Descriptor& type, Lines& lines) {
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    lines.insert(fmt::format("{} = {} {}{}", field.full_name(), field.number(), field.is_repeated() ? "repeated " : "",
                             type_of(field)));
  }
  for (int i = 0; i < type.enum_type_count(); ++i) add_enum(*type.enum_type(i), lines);
  for (int i = 0; i < type.nested_type_count(); ++i) add_message(*type.nested_type(i), lines);
}

void add_file(const FileDescriptor& file, Lines& lines) {
  for (int i = 0; i < file.message_type_count(); ++i) add_message(*file.message_type(i), lines);
  for (int i = 0; i < file.enum_type_count(); ++i) add_enum(*file.enum_type(i), lines);
  for (int i = 0; i < file.service_count(); ++i) {
    for (int j = 0; j < file.service(i)->method_count(); ++j) {
      const auto& method = *file.service(i)->method(j);
      lines.insert(fmt::format("{} ({}{}) -> ({}{})", method.full_name(), method.client_streaming() ? "stream " : "",
                               method.input_type()->full_name(), method.server_streaming() ? "stream " : "",
                               method.output_type()->full_name()));
    }
  }
}

TEST(Compat, EveryPublicMessageKeepsItsFieldsAndNumbers) {
  Lines today;
  add_file(*riftkv::v1::Catalog::descriptor()->file(), today);
  add_file(*riftkv::v1::ExecuteRequest::descriptor()->file(), today);
  EXPECT_THAT(gone("proto.txt", today), IsEmpty());
}

}  // namespace
}  // namespace rift::test
