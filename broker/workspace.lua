-- Part of the publish script. It declares the key of a user's preferences for workspaces, which preferences.lua reads.
-- Only a Cluster needs the declaration. On a single server, the script computes the key's name.

--#keys workspaces if CLUSTERED
