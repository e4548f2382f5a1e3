// Package hub holds the open connections of this process: each user's sockets, what each was sent, and their pings,
// deadlines and closing. It imports neither Redis nor HTTP. Messages come in through Cork.Deliver and Hub.Backfill,
// and bytes go out through each socket's Transport. Read join.go and cork.go first.
//
// # Terms
//
//   - A Cork collects the writes of a burst of messages, so that each socket is written to once.
//   - The field loud is a user's newest notification that does not wait for the end of quiet hours.
//   - The field overtaken says that an edit or a recall arrived during a repair, perhaps before its notification.
//
// # Lock order
//
// Take the mutexes of the subscription, the hub and its sockets in this order: routes.mu or sharded.mu, then shard.mu,
// user.mu, Socket.mu and wheel.mu. In addition:
//
//   - Take Socket.mu before pollAnswer.mu.
//   - Take bulkAnswers.mu before bulkConn.mu.
//   - In package permits, take account.mu before Pool.mu.
//   - In package broker, take unflushed.mu before a shard's Group.mu.
//
// A write to many sockets holds the Socket.mu of each. Two such writes could wait for each other, so they use TryLock.
package hub
