package history

// FailedOpen means that the notification ID was delivered without its recipient's preferences,
// because they were not available.
const FailedOpen What = "failed_open"
