-- Part of the publish script. It declares the key that holds a user's per-workspace preferences. preferences.lua reads
-- that key. Only a Cluster needs the declaration. On a single server, the script computes the key's name.

--#keys workspaces if CLUSTERED
