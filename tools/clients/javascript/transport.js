// Sends requests to a cluster: the list of nodes, timeouts, failover and retries.
import { BelfryError, refusal, unreachable } from "./errors.js";
import { Watchdog, backoffMs, jitteredMs, sleep } from "./timing.js";

const DISCOVER_EVERY_MS = 60_000, DISCOVER_RETRY_MS = 5_000;

function origin(address) {
  if (!/^https?:\/\/[^/?#@\s]+\/?$/.test(address)) {
    throw new TypeError(`"${address}" is not the URL of a node, like https://n1.example.org or http://localhost:8080`);
  }
  return new URL(address).origin;
}

export class Transport {
  #given;
  #discoverAt;

  constructor({ nodes, timeoutMs = 10_000, retryForMs = 60_000, discover = true }) {
    const addresses = typeof nodes === "string" ? nodes.split(",") : nodes ?? [];
    if (addresses.length === 0) throw new TypeError("nodes needs the URL of at least one node");
    this.#given = addresses.map(address => origin(address.trim()));
    this.#discoverAt = discover ? 0 : Infinity;
    this.nodes = [...new Set(this.#given)];
    this.current = this.nodes[0];
    this.timeoutMs = timeoutMs;
    this.retryForMs = retryForMs;
  }

  /** Moves on from a node that has failed, unless another request has done so. */
  leave(node) {
    if (node === this.current) this.current = this.nodes[(this.nodes.indexOf(node) + 1) % this.nodes.length];
  }

  /** One request to one node. Throws a BelfryError unless the status is 2xx or 304. */
  async exchange(node, { method = "GET", target, headers, body, timeoutMs = this.timeoutMs, signal }) {
    const watchdog = new Watchdog(signal);
    let response, bytes;
    watchdog.arm(timeoutMs);
    try {
      const options = { method, headers, body, redirect: "manual", signal: watchdog.signal };
      response = await watchdog.guard(fetch(node + target, options));
      bytes = new Uint8Array(await watchdog.guard(response.arrayBuffer()));
    } catch (error) {
      signal?.throwIfAborted();
      throw unreachable(node, error);
    } finally {
      watchdog.release();
    }
    const result = { status: response.status, headers: response.headers, bytes };
    if (!response.ok && response.status !== 304) throw refusal(result);
    return result;
  }

  /** Repeats a request at one node after another, as far as `request.retry` allows: see generating/operations.py. */
  async send(request) {
    const { retry = "safe", retryForMs = this.retryForMs, signal } = request;
    const deadline = performance.now() + retryForMs, notBefore = new Map();
    let mayBeDone = false;
    for (let failures = 0; ; failures++) {
      signal?.throwIfAborted();
      const node = this.current;
      let sent = false;
      try {
        if (retry === "once") await this.exchange(node, { target: "/livez", signal });
        sent = true;
        const response = await this.exchange(node, request);
        await this.discover(node);
        return response;
      } catch (error) {
        if (!(error instanceof BelfryError)) throw error;
        if (retry === "delete" && mayBeDone && error.status === 404) {
          return { status: 204, headers: new Headers(), bytes: new Uint8Array() };
        }
        error.uncertain = mayBeDone ||= sent && error.uncertain;
        if (!error.transient) throw error;
        if (error.status === 0 || error.status >= 500) this.leave(node);
        const now = performance.now();
        notBefore.set(node, now + jitteredMs(error.retryAfterMs, deadline - now));
        const pauseMs = Math.max(backoffMs(failures), (notBefore.get(this.current) ?? 0) - now);
        if ((retry === "once" && mayBeDone) || now + pauseMs > deadline) throw error;
        await sleep(Math.ceil(pauseMs), signal);
      }
    }
  }

  /** Learns the other nodes from one that has just responded. A node reached by TLS cannot name one without it. */
  async discover(node) {
    if (performance.now() < this.#discoverAt) return;
    this.#discoverAt = performance.now() + DISCOVER_EVERY_MS;
    try {
      const { urls } = JSON.parse(new TextDecoder().decode((await this.exchange(node, { target: "/v1/nodes" })).bytes));
      const learned = urls.map(origin).filter(url => url.startsWith("https:") || node.startsWith("http:"));
      this.nodes = [...new Set([...this.#given, ...learned])];
    } catch { // the known nodes still serve
      this.#discoverAt = performance.now() + DISCOVER_RETRY_MS;
    }
  }
}
