-- Returns the reply of TIME. KEYS[1] only chooses the server of a Redis Cluster.
return redis.call('TIME')
