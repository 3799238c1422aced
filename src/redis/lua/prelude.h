// The Lua code that prepares an interpreter. Loops written in Lua count towards the limits of time
// and memory, so it replaces the library functions whose loops in C could run for long. Its
// functions serve many scripts, so they must keep no state between calls.
#pragma once

#include "base/bytes.h"

namespace rift::redis {

constexpr ByteView prelude = R"lua(
local native, null = ...
local assert, pairs, select, type = assert, pairs, select, type
local concat, sub, char, floor = table.concat, string.sub, string.char, math.floor

local function keep(library, names)
  local kept = {}
  for name in names:gmatch('%S+') do kept[name] = true end
  for name in pairs(library) do if not kept[name] then library[name] = nil end end
end
keep(table, 'concat getn insert maxn remove sort')
keep(_G, [[_G _VERSION assert error getmetatable ipairs math next pairs pcall rawequal
           rawget rawset redis select setmetatable string table tonumber tostring type unpack]])
keep(string, 'byte char format len lower rep reverse sub upper')

-- No script may catch its own stop.
local plain_pcall, check_limits = pcall, native.check_limits
local function caught(handle, ok, ...)
  if ok then return true, ... end
  check_limits()
  return false, (handle(...))
end
local function message(failure) return type(failure) == 'table' and failure.err or failure end
function pcall(...) return caught(message, plain_pcall(...)) end
function xpcall(body, handle) return caught(handle, plain_pcall(body)) end

local tonumber = tonumber
for _, name in ipairs{'insert', 'remove', 'sort'} do
  local plain = table[name]
  table[name] = function(list, ...)
    local position = select('#', ...) < 2 and 0 or tonumber((...))
    assert(#list <= 100000, 'insert, remove and sort accept tables of at most 100000 entries')
    assert(position >= 0 and position <= 100001, 'position out of bounds')
    return plain(list, ...)
  end
end
local sort = table.sort
function table.sort(list, less)
  return sort(list, function(a, b) if less then return less(a, b) end return a < b end)
end
function table.foreach(list, visit)
  for key, value in pairs(list) do
    local found = visit(key, value)
    if found ~= nil then return found end
  end
end
function table.foreachi(list, visit)
  for i = 1, #list do
    local found = visit(i, list[i])
    if found ~= nil then return found end
  end
end
-- Its count can overflow, and then it writes beyond the stack (CVE-2025-46817).
local plain_unpack, abs = unpack, math.abs
function unpack(list, first, last)
  first, last = first or 1, last or #list
  assert(abs(first) <= 1e9 and abs(last) <= 1e9, 'position out of bounds')
  return plain_unpack(list, first, last)
end

local find, rep = native.find, string.rep
string.find = find
function string.rep(text, count) return text == '' and '' or rep(text, count) end
local function captures(text, first, last, ...)
  if ... then return ... end
  return first and sub(text, first, last)
end
function string.match(text, pattern, from) return captures(text, find(text, pattern, from)) end
-- Returns a function that returns the result of find() for each match in turn, as a table.
local function matches(text, pattern)
  local from = 1
  return function()
    local found = from <= #text + 1 and {find(text, pattern, from)}
    if not found or not found[1] then return nil end
    from = math.max(found[1], found[2]) + 1
    found[3] = found[3] or sub(text, found[1], found[2])
    return found
  end
end
function string.gmatch(text, pattern)
  local next_match = matches(text .. '', sub(pattern, 1, 1) == '^' and '%' .. pattern or pattern)
  return function() return plain_unpack(next_match() or {}, 3) end
end
local function gsub(text, pattern, by, most)
  local parts, count, from = {}, 0, 1
  most = math.min(most or math.huge, sub(pattern, 1, 1) == '^' and 1 or math.huge)
  for found in matches(text .. '', pattern) do
    if count >= most then break end
    local whole, new = sub(text, found[1], found[2]), by
    if type(by) == 'function' then
      new = by(plain_unpack(found, 3))
    elseif type(by) == 'table' then
      new = by[found[3]]
    elseif find(by, '%', 1, true) then
      new = gsub(by, '%%(.)', function(letter)
        if not tonumber(letter) then return letter end
        return letter == '0' and whole or assert(found[2 + letter], 'invalid capture index')
      end)
    end
    count = count + 1
    parts[count], from = sub(text, from, found[1] - 1) .. (new or whole), found[2] + 1
  end
  return concat(parts) .. sub(text, from), count
end
string.gsub = gsub

local function refusal(name) return function() error(name .. ' is not supported', 2) end end
math.randomseed = refusal('math.randomseed')
function math.random(least, most)
  if not least then return native.random() end
  if not most then least, most = 1, least end
  assert(most - least >= 0, 'the interval is empty')
  return floor(least + native.random() * (most - least + 1))
end

local band, bor = native.band, native.bor
local function unsigned(x) return bor(x) % 2^32 end
bit = {band = band, bor = bor, bxor = native.bxor}
function bit.tobit(x) return bor(x) end
function bit.bnot(x) return -1 - bor(x) end
function bit.lshift(x, n) return bor(bor(x) * 2^band(n, 31)) end
function bit.rshift(x, n) return bor(floor(unsigned(x) / 2^band(n, 31))) end
function bit.arshift(x, n) return floor(bor(x) / 2^band(n, 31)) end
function bit.rol(x, n) return bor(bit.lshift(x, n), bit.rshift(x, -n)) end
function bit.ror(x, n) return bit.rol(x, -n) end
function bit.bswap(x) return bor(band(bit.rol(x, 8), 0xff00ff), band(bit.ror(x, 8), 0xff00ff00)) end
function bit.tohex(x, n)
  n = bor(n or 8)
  return sub((n < 0 and '%08X' or '%08x'):format(unsigned(x)), 9 - math.min(abs(n), 8))
end

-- Returns the number of keys, and the highest one if all are positive integers.
local function measure(values)
  local count, highest = 0, 0
  for key in pairs(values) do
    count = count + 1
    highest = highest and type(key) == 'number' and key >= 1 and key % 1 == 0 and math.max(highest, key)
  end
  return count, highest
end

local function to_json(value, depth)
  local kind, parts = type(value), {}
  if value == nil or value == null then return 'null' end
  if kind == 'string' then return native.quote(value) end
  if kind == 'boolean' or kind == 'number' and value - value == 0 then return tostring(value) end
  assert(kind == 'table' and depth < 1000, 'cjson.encode: a function, NaN, infinity or deep nesting')
  local count, highest = measure(value)
  if highest and highest > 0 then
    assert(highest <= 10 or highest <= 2 * count, 'cjson.encode: the array is too sparse')
    for i = 1, highest do parts[i] = to_json(value[i], depth + 1) end
    return '[' .. concat(parts, ',') .. ']'
  end
  for key, each in pairs(value) do
    parts[#parts + 1] = native.quote(key) .. ':' .. to_json(each, depth + 1)
  end
  return '{' .. concat(parts, ',') .. '}'
end
cjson = {null = null, decode = native.from_json, encode = function(value) return to_json(value, 0) end}

local function header(short, long, count)
  if count < 16 then return char(short + count) end
  local function two_bytes(number) return char(floor(number / 256) % 256, number % 256) end
  if count < 65536 then return char(long) .. two_bytes(count) end
  return char(long + 1) .. two_bytes(floor(count / 65536)) .. two_bytes(count)
end
local function to_msgpack(value, depth)
  local kind, parts = type(value), {}
  if kind == 'string' or kind == 'number' then return native.pack(value) end
  if kind == 'boolean' then return value and '\195' or '\194' end
  if kind ~= 'table' or depth == 16 then return '\192' end
  local count, highest = measure(value)
  if highest == count then
    for i = 1, count do parts[i] = to_msgpack(value[i], depth + 1) end
    return header(0x90, 0xdc, count) .. concat(parts)
  end
  for key, each in pairs(value) do
    assert(type(key) == 'string', 'cmsgpack supports only strings as the keys of a map')
    parts[#parts + 1] = native.pack(key) .. to_msgpack(each, depth + 1)
  end
  return header(0x80, 0xde, count) .. concat(parts)
end
cmsgpack = {unpack = native.from_msgpack}
function cmsgpack.pack(...)
  local values = {...}
  for i = 1, select('#', ...) do values[i] = to_msgpack(values[i], 0) end
  return concat(values)
end

struct = {pack = native.struct_pack, unpack = native.struct_unpack, size = native.struct_size}

redis.sha1hex = native.sha1
redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING = 0, 1, 2, 3
redis.set_repl = refusal('redis.set_repl')
function redis.log() end
function redis.replicate_commands() return true end
function redis.setresp(version) assert(version == 2, 'redis.setresp supports only version 2') end
function redis.status_reply(text) return {ok = text} end
function redis.error_reply(text)
  text = gsub(text, '^%-', '')
  return {err = find(text, ' ') and text or 'ERR ' .. text}
end

setmetatable(_G, {
  __metatable = false,
  __index = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
  __newindex = function(_, name)
    error("Script attempted to create global variable '" .. tostring(name) .. "'", 2)
  end})
)lua";

}  // namespace rift::redis
