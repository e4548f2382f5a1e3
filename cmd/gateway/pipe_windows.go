package main

import "os"

// readerGone reports false: on Windows only a write finds out that a pipe is closed.
func readerGone(*os.File) bool { return false }
