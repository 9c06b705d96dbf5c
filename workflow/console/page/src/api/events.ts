/** Parses server-sent events. `EventSource` cannot be used, because it cannot send the token header. */
export class EventParser {
  private rest = '';
  private name = '';
  private data: string[] = [];

  constructor(private readonly listener: (name: string, data: string) => void) {}

  /** Parses the next chunk, which may end in the middle of an event. */
  feed(text: string): void {
    const lines = (this.rest + text).split(/\r\n|\n|\r(?!$)/);
    this.rest = lines.pop() ?? '';
    lines.forEach(line => this.line(line));
  }

  private line(line: string): void {
    if (line === '') {
      if (this.data.length > 0) {
        this.listener(this.name === '' ? 'message' : this.name, this.data.join('\n'));
      }
      this.name = '';
      this.data = [];
      return;
    }
    const colon = line.indexOf(':');
    const field = colon < 0 ? line : line.slice(0, colon);
    const value = colon < 0 ? '' : line.slice(colon + 1).replace(/^ /, '');
    if (field === 'event') {
      this.name = value;
    } else if (field === 'data') {
      this.data.push(value);
    }
  }
}
