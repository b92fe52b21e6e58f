-- Builds a script's sandbox, which is like Redis's and has no files, clocks or coroutines.
-- Runs before each script, and returns its global table and a function that runs it.
local host, KEYS, ARGV = ...
local error, type, tostring, select, pairs = error, type, tostring, select, pairs
local pcall, xpcall, setmetatable, rawset, concat = pcall, xpcall, setmetatable, rawset, table.concat

local READONLY = 'Attempt to modify a readonly table'
local sealed = {}
-- Returns a read-only view of a table. A script's changes would be lost when it ends.
local function seal(table)
    local proxy = setmetatable({}, {
        __index = table,
        __newindex = function() error(READONLY, 2) end,
        __metatable = false,
    })
    sealed[proxy] = true
    return proxy
end

-- Functions that raise are in Rust. A tail call to a Lua wrapper would lose the script's line.
local redis = {
    LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
    REDIS_VERSION = '7.0.15', REDIS_VERSION_NUM = 0x0007000f,
    call = host.call, pcall = host.pcall, sha1hex = host.sha1hex, log = host.log, setresp = host.setresp,
    replicate_commands = function() return true end,
}
local function only_string(...)
    return select('#', ...) == 1 and type((...)) == 'string' and (...) or nil
end
local BAD_ARGS = { err = 'ERR wrong number or type of arguments' }
function redis.status_reply(...)
    return only_string(...) and { ok = (...) } or BAD_ARGS
end
function redis.error_reply(...)
    local reason = only_string(...)
    if not reason then return BAD_ARGS end
    reason = reason:sub(1, 1) == '-' and reason:sub(2) or reason
    -- The first word is the error's code.
    return { err = reason:find(' ', 1, true) and reason or 'ERR ' .. reason }
end

local globals = {}
local lazy = { cjson = true, bit = true, struct = true }
local env = setmetatable({}, {
    __index = function(_, name)
        local value = globals[name]
        if value ~= nil then return value end
        if not lazy[name] then
            error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
        end
        globals[name] = seal(host.library(name))
        return globals[name]
    end,
    __newindex = function() error(READONLY, 2) end,
    __metatable = false,
})
sealed[env] = true

for _, name in pairs { 'assert', 'error', 'getmetatable', 'ipairs', 'next', 'pairs', 'rawequal', 'rawget', 'select',
        'setmetatable', 'tonumber', 'tostring', 'type', 'unpack', '_VERSION' } do
    globals[name] = _G[name]
end
for _, name in pairs { 'math', 'string', 'table' } do
    local copy = {}
    for key, value in pairs(_G[name]) do copy[key] = value end
    copy.dump = nil
    if name == 'math' then copy.random, copy.randomseed = host.random, host.randomseed end
    globals[name] = seal(copy)
end
getmetatable('').__index = globals.string
globals._G, globals.KEYS, globals.ARGV, globals.redis = env, KEYS, ARGV, seal(redis)

function globals.rawset(table, key, value)
    if sealed[table] then error(READONLY, 0) end
    return rawset(table, key, value)
end
-- As in Redis, `pcall` returns a command error as text, while `xpcall` passes it on as a table.
local function caught(ok, ...)
    if ok then return ok, ... end
    local reason = host.cause((...))
    if type(reason) == 'table' and type(reason.err) == 'string' then reason = reason.err end
    return ok, reason
end
function globals.pcall(...) return caught(pcall(...)) end
function globals.xpcall(run, handler)
    return xpcall(run, function(reason) return handler(host.cause(reason)) end)
end
function globals.loadstring(source, name)
    return host.compile(source, name or source, env)
end
function globals.load(piece, name)
    local pieces = {}
    for next_piece in piece do
        if next_piece == '' then break end
        pieces[#pieces + 1] = next_piece
    end
    return host.compile(concat(pieces), name or '=(load)', env)
end

local function failed(reason)
    reason = host.cause(reason)
    if type(reason) ~= 'table' then reason = { err = 'ERR ' .. tostring(reason) } end
    local text = type(reason.err) == 'string' and reason.err or 'ERR the script raised a table without a text in `err`'
    return { err = text, line = host.line() or 0 }
end
return env, function(script) return xpcall(script, failed) end
