// The connection to the stream: it comes back by itself, and rests while nobody looks.

import { follow, pause, silence } from "./stream.js";

export class Connection {
  constructor(board) {
    this.board = board;
    this.left = false;     // nobody looks
    this.heard = Infinity; // when it last gave a sign of life, while it is open
    this.lastID = "";
  }

  listen() {
    // After a sleep the connection may be dead without anybody having noticed.
    const wake = () => {
      if (document.hidden) return;
      this.tick();
      if (this.left) this.board.look();
      if (this.board.head.trouble || this.left) this.reconnect();
    };
    for (const name of ["online", "pageshow", "focus"]) window.addEventListener(name, wake);
    window.addEventListener("pagehide", () => this.leave());
    document.addEventListener("visibilitychange", () => { if (document.hidden) this.leave(); else wake(); });
    this.follow();
  }

  /** chosen connects anew if other deliveries are to be counted. */
  chosen() {
    if (this.query === undefined || this.query === this.wanted) return;
    this.lastID = "";
    this.board.numbers.forget();
    this.reconnect();
  }

  get wanted() { return new URLSearchParams(this.board.filters.value).toString(); }

  /** combined says whether the counts are those of several dimensions at once. No stream
   * has them: that of all deliveries says when to ask for them. */
  get combined() { return Object.keys(this.board.filters.value).length > 1; }

  async follow() {
    const { board } = this;
    for (let tries = 0; ; tries++) {
      while (this.left) await new Promise((resolve) => { this.wakeUp = resolve; });
      this.abort = new AbortController();
      let wait = null, opened = Infinity, failure = null;
      try {
        await board.learn();
        this.heard = board.now();
        this.query = this.wanted;
        await follow("v1/counts/stream?" + new URLSearchParams({ ...!this.combined && board.filters.value, ...board.today.parameters() }), {
          headers: board.headers(this.lastID ? { "Last-Event-ID": this.lastID } : {}),
          signal: this.abort.signal,
          take: (event) => {
            this.heard = board.now();
            opened = Math.min(opened, this.heard);
            tries = 0;
            wait = event.retry ?? wait;
            if (event.id !== null) this.lastID = event.id;
            board.take(event);
          },
        });
      } catch (error) {
        failure = error;
      }
      // Load balancers cut long responses, and the server ends one when its JWT expires. The next attempt shows real trouble.
      if (board.now() - opened > silence) wait = pause(0);
      else board.refused(failure ?? {});
      if (failure?.status === 400) this.lastID = ""; // of a deployment that is gone
      this.heard = Infinity;
      this.tick();
      await this.rest(this.hurry ? 0 : wait ?? pause(tries));
      this.hurry = false;
    }
  }

  rest(ms) {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.wakeUp = () => { clearTimeout(timer); resolve(); };
    });
  }

  /** leave ends the connection until somebody looks again: over HTTP/1.1 all tabs
   * of a browser share six to a host. */
  leave() {
    this.left = true;
    this.abort?.abort();
  }

  reconnect() {
    this.left = false;
    this.hurry = true;
    this.abort?.abort();
    this.wakeUp?.();
  }

  /** tick gives up a connection that says nothing any more. */
  tick() {
    if (this.board.now() - this.heard > silence) {
      this.board.head.fails("noAnswer");
      this.reconnect();
    }
  }
}
