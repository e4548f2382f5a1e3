-- Returns the reply of TIME. It does not read KEYS[1], which only selects the server in a Redis Cluster.
return redis.call('TIME')
