local owner = redis.call('get', KEYS[1])
if owner == ARGV[1] then return tonumber(redis.call('get', KEYS[2])) end
if owner then return false end
redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
return redis.call('incr', KEYS[2])
