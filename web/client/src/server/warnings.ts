const MAX_LOGGED = 1000;

/** The warnings that this process has logged, oldest first. */
const logged = new Set<string>();

export type Warn = (text: string) => void;

/** Logs a warning, unless it is among the last thousand. It is the default of `onWarning`. */
export function logOnce(text: string): void {
  if (logged.has(text)) return;

  logged.add(text);
  if (logged.size > MAX_LOGGED) logged.delete(logged.values().next().value as string);

  console.warn(`herald: ${text}`);
}

/** Warns of each option that is not known. Released programs may pass such options, so they are no errors. */
export function warnOfUnknown(options: unknown, known: readonly string[], warn: Warn = logOnce): void {
  if (options == null) return;

  const advice = `this argument takes an object with ${known.join(', ')}`;
  if (typeof options !== 'object' || Array.isArray(options)) {
    warn(`an argument is ignored: ${advice}`);
    return;
  }

  for (const [name, value] of Object.entries(options)) {
    if (value !== undefined && !known.includes(name)) warn(`the option ${name} is ignored: ${advice}`);
  }
}
