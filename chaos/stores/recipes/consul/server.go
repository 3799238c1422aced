package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"recipes/riftclient"
)

// A server is a connection to one Consul server. net/http repeats a write only if it was not sent.
type server struct {
	*api.Client
	nodes int
}

var errRolledBack = errors.New("rolled back")

// Consul has no error codes. It says "No cluster leader" before it gives a request to Raft.
func (server) HadNoEffect(err error) bool {
	var network *net.OpError
	if errors.As(err, &network) {
		return network.Op == "dial"
	}
	return errors.Is(err, errRolledBack) || strings.Contains(err.Error(), "No cluster leader")
}

func reading(ctx context.Context, mode string) *api.QueryOptions {
	return (&api.QueryOptions{RequireConsistent: mode == "consistent", AllowStale: mode == "stale"}).WithContext(ctx)
}

func writing(ctx context.Context) *api.WriteOptions {
	return new(api.WriteOptions).WithContext(ctx)
}

func (s server) Invoke(ctx context.Context, r riftclient.Request) (any, error) {
	key := r.Level + "/" + r.Key
	switch r.F {
	case "status":
		return s.status(ctx)
	case "dump":
		return s.dump(ctx, r.Level+"/")
	case "read":
		value, _, err := s.read(ctx, key, r.Level)
		return value, err
	case "write":
		if r.TTL != 0 {
			break // only sessions expire
		}
		_, err := s.KV().Put(&api.KVPair{Key: key, Value: []byte(r.Value)}, writing(ctx))
		return nil, err
	case "delete":
		_, err := s.KV().Delete(key, writing(ctx))
		return nil, err
	case "cas":
		return s.doIf(ctx, r.Expected, &api.KVTxnOp{Verb: api.KVSet, Key: key, Value: []byte(r.Value)})
	case "incr":
		return s.increment(ctx, key, r.Delta)
	case "lock":
		return s.lock(ctx, key, r)
	case "unlock":
		return s.doIf(ctx, &r.Value, &api.KVTxnOp{Verb: api.KVDelete, Key: key})
	}
	return nil, riftclient.ErrUnsupported
}

// read also returns a check that fails in a transaction if the key has changed since.
func (s server) read(ctx context.Context, key, mode string) (*string, *api.KVTxnOp, error) {
	pair, _, err := s.KV().Get(key, reading(ctx, mode))
	if pair == nil {
		return nil, &api.KVTxnOp{Verb: api.KVCheckNotExists, Key: key}, err
	}
	value := string(pair.Value)
	return &value, &api.KVTxnOp{Verb: api.KVCheckIndex, Key: key, Index: pair.ModifyIndex}, err
}

func (s server) commit(ctx context.Context, ops ...*api.KVTxnOp) (bool, *api.KVTxnResponse, error) {
	committed, response, _, err := s.KV().Txn(ops, reading(ctx, "default"))
	return committed, response, err
}

// doIf applies op if its key has the expected value. Otherwise it returns the value found.
func (s server) doIf(ctx context.Context, expected *string, op *api.KVTxnOp) (*string, error) {
	for {
		found, unchanged, err := s.read(ctx, op.Key, "consistent")
		if err != nil {
			return nil, err
		}
		if (found == nil) != (expected == nil) || found != nil && *found != *expected {
			return found, riftclient.ErrCondition
		}
		if committed, _, err := s.commit(ctx, unchanged, op); committed || err != nil {
			return nil, err
		}
	}
}

func (s server) increment(ctx context.Context, key string, delta int64) (string, error) {
	for {
		found, unchanged, err := s.read(ctx, key, "default")
		if err != nil {
			return "", err
		}
		sum, err := riftclient.Sum(found, delta)
		if err != nil {
			return "", err
		}
		set := &api.KVTxnOp{Verb: api.KVSet, Key: key, Value: []byte(sum)}
		if committed, _, err := s.commit(ctx, unchanged, set); committed || err != nil {
			return sum, err
		}
	}
}

// A lock is a key that expires with a session of its own. The token is the Raft index of the grant.
func (s server) lock(ctx context.Context, key string, r riftclient.Request) (any, error) {
	session, _, err := s.Session().CreateNoChecks(&api.SessionEntry{
		TTL: fmt.Sprintf("%ds", (r.TTL+999)/1000), Behavior: api.SessionBehaviorDelete, LockDelay: time.Millisecond,
	}, writing(ctx))
	if err != nil {
		return nil, err
	}
	committed, response, err := s.commit(ctx, &api.KVTxnOp{Verb: api.KVCheckNotExists, Key: key},
		&api.KVTxnOp{Verb: api.KVLock, Key: key, Value: []byte(r.Value), Session: session})
	switch {
	case err != nil:
		return nil, err
	case committed:
		return riftclient.Token(response.Results[0].ModifyIndex), nil
	case response.Errors[0].OpIndex == 0:
		return nil, riftclient.ErrCondition
	}
	return nil, fmt.Errorf("%w: %s", errRolledBack, response.Errors[0].What)
}

// status needs no other server. Agent.Self would accept no deadline.
func (s server) status(ctx context.Context) (any, error) {
	var self struct {
		Stats struct {
			Consul struct {
				Leader string `json:"leader_addr"`
			}
			Raft struct {
				State   string
				Term    uint64 `json:",string"`
				Servers string `json:"latest_configuration"`
			}
		}
	}
	if _, err := s.Raw().Query("/v1/agent/self", &self, reading(ctx, "default")); err != nil {
		return nil, err
	}
	raft := self.Stats.Raft
	ready := self.Stats.Consul.Leader != "" && strings.Count(raft.Servers, "Suffrage:Voter") == s.nodes
	return map[string]any{"ready": ready, "leader": raft.State == "Leader", "term": raft.Term}, nil
}

func (s server) dump(ctx context.Context, prefix string) (any, error) {
	pairs, _, err := s.KV().List(prefix, reading(ctx, "stale"))
	values := map[string]string{}
	for _, pair := range pairs {
		values[strings.TrimPrefix(pair.Key, prefix)] = string(pair.Value)
	}
	return values, err
}
