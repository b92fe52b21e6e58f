local counter, answers, id = KEYS[1], KEYS[2], ARGV[1]
local total = redis.call('HGET', answers, id)
if not total then
  total = redis.call('INCR', counter)
  redis.call('HSET', answers, id, total)
end
return tonumber(total)
