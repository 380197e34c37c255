'use strict';
// From an api to the best instance that can be connected to, and on to a better one when there is one, or to newer keys: the new connection is
// made before the old one is let go.
const crypto = require('node:crypto');
const grpc = require('@grpc/grpc-js');
const { addressOf } = require('./reeve');

// A proxy of the environment is for the web, and leads to no instance.
const CHANNEL = {
  'grpc.ssl_target_name_override': 'crux', 'grpc.enable_http_proxy': 0,
  'grpc.keepalive_time_ms': 2000, 'grpc.keepalive_timeout_ms': 3000, 'grpc.keepalive_permit_without_calls': 1,
};
const PAUSE_MS = 250;
const CONNECT_LIMIT_MS = 3000;

class Route {
  /** @param told Called with what happens, in words. */
  constructor(reeve, api, Client, told) {
    Object.assign(this, { reeve, Client, told, offers: [], waiting: new Set(), turning: false, closed: false, seed: crypto.randomUUID() });
    this.stop = reeve.watch(api, (reply) => this.take(reply), (problem) => this.lost(problem));
    reeve.onChange(() => this.turn());
  }

  /** A client of the best instance that could be connected to; waits for one, and not for ever. */
  client(limitMs = 10_000) {
    if (this.current) return Promise.resolve(this.current.client);
    return new Promise((resolve, reject) => {
      const waiter = (client) => {
        clearTimeout(limit);
        this.waiting.delete(waiter);
        resolve(client);
      };
      const limit = setTimeout(() => {
        this.waiting.delete(waiter);
        reject(new Error(`no instance could be connected to within ${limitMs / 1000} s`));
      }, limitMs);
      this.waiting.add(waiter);
    });
  }

  close() {
    this.closed = true;
    this.stop();
    clearTimeout(this.retry);
    this.current?.client.close();
  }

  lost(problem) {
    const news = `fulcrum is away: ${problem.details || problem.message}`;
    if (news !== this.lostBefore) this.told(news);
    this.lostBefore = news;
  }

  // What is on offer now, best first. A tier below zero was left out by the reeve. Those of one tier are as good as each other: each process has an
  // order of its own, or all would call the same one.
  take(reply) {
    const place = ({ entry }) => crypto.createHash('sha256').update(this.seed + keyOf(entry)).digest('hex');
    this.offers = reply.offers.filter((offer) => offer.tier >= 0).sort((one, other) => one.tier - other.tier || (place(one) < place(other) ? -1 : 1));
    this.leaveOutdated();
    this.turn();
  }

  // A key that was never announced is in the place of the one that is called: that one was taken back, and its thief may be keeping the successor away.
  leaveOutdated() {
    const entry = this.offers.find((offer) => placeOf(offer.entry) === this.current?.place)?.entry;
    if (!entry) return;
    if (keyOf(entry) === this.current.key) this.current.next = entry.next_key_hash;
    else if (!entry.key_hash.equals(this.current.next)) {
      this.current.client.close();
      this.current = undefined;
    }
  }

  async turn() {
    if (this.closed) return;
    this.isStale = this.turning;
    if (this.turning) return;
    this.turning = true;
    clearTimeout(this.retry);
    this.leaveStranger();
    let hasFailed = false;
    for (const { entry } of this.offers) {
      if (this.current?.key === keyOf(entry) && this.current.generation >= this.reeve.generation) break;
      try {
        await this.move(entry);
        break;
      } catch (problem) {
        if (this.closed) return;
        this.told(`${entry.instance} on ${entry.net_id} can't be called: ${problem.details ?? problem.message}`);
        hasFailed = true;
      }
    }
    this.turning = false;
    if (hasFailed) this.retry = setTimeout(() => this.turn(), PAUSE_MS);
    if (this.isStale) this.turn();
  }

  // A node that has left the flock, or was revoked, vouches for nobody: its instance is not talked to while another one is looked for.
  leaveStranger() {
    if (!this.current || this.reeve.isMember(this.current.node)) return;
    this.current.client.close();
    this.current = undefined;
  }

  leave(client) {
    if (this.closed || this.current?.client !== client) return;
    this.current = undefined;
    client.close();
    this.turn();
  }

  async move(entry) {
    const { credentials, node, generation } = await this.reeve.credentialsFor(entry);
    const { host, port } = addressOf(entry);
    const client = new this.Client(`${host.includes(':') ? `[${host}]` : host}:${port}`, credentials, CHANNEL);
    try {
      await new Promise((resolve, reject) => client.waitForReady(Date.now() + CONNECT_LIMIT_MS, (problem) => (problem ? reject(problem) : resolve())));
      if (this.closed) throw new Error('the route was closed');
    } catch (problem) {
      client.close();
      throw problem;
    }
    const before = this.current;
    this.current = { key: keyOf(entry), place: placeOf(entry), next: entry.next_key_hash, node: entry.node_id.toString('hex'), generation, client };
    // The registry may offer it for long after it can't be reached from here any more.
    client.getChannel().watchConnectivityState(grpc.connectivityState.READY, Infinity, () => this.leave(client));
    this.told(`${this.reeve.name} on ${node.name} calls ${entry.instance} on ${entry.net_id}, with keys of generation ${generation}`);
    // The registry may have spoken while it was being connected to.
    this.leaveOutdated();
    if (this.current) for (const waiter of [...this.waiting]) waiter(client);
    // Calls that it has are answered first.
    before?.client.close();
  }
}

function placeOf(entry) {
  return `${entry.node_id.toString('hex')} ${entry.instance_id} ${entry.address}`;
}

function keyOf(entry) {
  return `${placeOf(entry)} ${entry.key_hash.toString('hex')}`;
}

module.exports = { Route };
