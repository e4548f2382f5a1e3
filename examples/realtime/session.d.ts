// What app.js keeps in a session.
import 'express-session';

declare module 'express-session' {
  interface SessionData {
    userId: string;
  }
}
