// Sends requests to a cluster: the list of nodes, timeouts, failover and retries.
import { BelfryError, isForeign, refusal, unreachable } from "./errors.js";
import { Leaders } from "./leaders.js";
import { sendByNodeHttp, suitsNodeHttp } from "./node_http.js";
import { redacted } from "./reasons.js";
import { Watchdog, backoffMs, jitteredMs, sleep, tooLate } from "./timing.js";

const DISCOVER_EVERY_MS = 60_000, DISCOVER_RETRY_MS = 5_000, PROBE_MS = 2_000, ATTEMPT_MS_MIN = 100;

/** A node's URL may have a path, under which a proxy serves it. */
function baseOf(address) {
  if (!/^https?:\/\/[^/?#@\s]+(\/[^?#\s]*)?$/.test(address) || /[^/]\/v1\/?$/.test(address)) {
    const shown = redacted(String(address));
    throw new TypeError(`"${shown}" is not the URL of a node, like https://n1.example.org or http://localhost:8080`);
  }
  const { origin, pathname } = new URL(address);
  return origin + pathname.replace(/\/+$/, "");
}

async function sendByFetch(node, { method = "GET", target, headers, body, signal }, timeoutMs) {
  const watchdog = new Watchdog(signal);
  watchdog.arm(timeoutMs);
  try {
    const options = { method, headers, body, redirect: "manual", signal: watchdog.signal };
    const response = await watchdog.guard(fetch(node + target, options));
    const bytes = new Uint8Array(await watchdog.guard(response.arrayBuffer()));
    return { status: response.status, headers: response.headers, bytes };
  } finally {
    watchdog.release();
  }
}

export class Transport {
  #given;
  #discoverAt;
  #leaders;

  constructor({ nodes, timeoutMs = 10_000, retryForMs = 60_000, discover = true, leaderHints = true }) {
    const addresses = typeof nodes === "string" ? nodes.split(",") : nodes ?? [];
    if (addresses.length === 0) throw new TypeError("nodes needs the URL of at least one node");
    this.#given = addresses.map(address => baseOf(address.trim()));
    this.#discoverAt = discover ? 0 : Infinity;
    this.nodes = [...new Set(this.#given)];
    this.current = this.nodes[0];
    this.timeoutMs = timeoutMs;
    this.retryForMs = retryForMs;
    if (leaderHints) this.#leaders = new Leaders(url => this.exchange(url, { target: "/readyz", timeoutMs: PROBE_MS }));
  }

  /** Moves on from a node that has failed, unless another request has done so. */
  leave(node) {
    this.#leaders?.distrust(node);
    if (node === this.current) this.current = this.nodes[(this.nodes.indexOf(node) + 1) % this.nodes.length];
  }

  /** One request to one node. Throws a BelfryError unless the status is 2xx or 304. */
  async exchange(node, request) {
    const { timeoutMs = this.timeoutMs, signal, endsAt } = request;
    const send = suitsNodeHttp(request) ? sendByNodeHttp : sendByFetch;
    let response;
    try {
      response = await send(node, request, Math.min(timeoutMs, (endsAt ?? Infinity) - performance.now()));
    } catch (error) {
      signal?.throwIfAborted();
      throw unreachable(node, error);
    }
    if (response.status < 200 || (response.status >= 300 && response.status !== 304)) throw refusal(response);
    return response;
  }

  /** One attempt. A node is left if it fails, or if a proxy responds in its place. */
  async #attempt(node, request) {
    const { target, returnsJson } = request;
    try {
      const response = await this.exchange(node, request);
      if (returnsJson && response.headers.get("Content-Type")?.startsWith("text/html")) this.leave(node);
      await this.discover(node, request);
      this.#leaders?.learn(target, response.headers.get("X-Belfry-Leader"), this.nodes);
      return response;
    } catch (error) {
      if (isForeign(error) && error.status < 400) this.leave(node);
      throw error;
    }
  }

  /** Repeats a request at one node after another, as far as `request.retry` allows: see generating/operations.py.
   * `request.onFailure` gets the error of each attempt, and may throw it to end the retries. */
  async send(request) {
    const { retry = "safe", retryForMs = this.retryForMs, signal, endsAt = Infinity, isWanted } = request;
    const deadline = Math.min(performance.now() + retryForMs, endsAt), notBefore = new Map();
    let mayBeDone = false, leader = retry === "once" ? undefined : this.#leaders?.find(request.target, this.nodes);
    if (performance.now() >= endsAt) throw tooLate("nothing was sent");
    for (let failures = 0; ; failures++, leader = undefined) {
      signal?.throwIfAborted();
      const node = leader ?? this.current, began = performance.now();
      let sent = false;
      try {
        if (retry === "once") await this.exchange(node, { target: "/livez", signal, endsAt });
        sent = true;
        return await this.#attempt(node, request);
      } catch (error) {
        if (!(error instanceof BelfryError)) throw error;
        request.onFailure?.(error);
        if (retry === "delete" && mayBeDone && error.status === 404) {
          return { status: 204, headers: new Headers(), bytes: new Uint8Array() };
        }
        error.uncertain = mayBeDone ||= sent && error.uncertain;
        const now = performance.now(), isDown = error.transient && (error.status === 0 || error.status >= 500);
        if (request.retryBody && (isDown || isForeign(error))) request = { ...request, body: request.retryBody() };
        if (node !== this.current && node === leader && (isDown || isForeign(error)) && now < endsAt) {
          this.leave(node);
          continue; // a hint must not cost the call one of its own attempts
        }
        if (!error.transient) throw error;
        if (isDown) this.leave(node);
        notBefore.set(node, now + jitteredMs(error.retryAfterMs, deadline - now));
        const pauseMs = Math.max(backoffMs(failures), (notBefore.get(this.current) ?? 0) - now);
        // An attempt that the deadline cuts short would replace the node's response with an uncertain timeout.
        const neededMs = ATTEMPT_MS_MIN + (error.status === 0 ? 0 : 2 * (now - began));
        if ((retry === "once" && mayBeDone) || now + pauseMs > Math.min(deadline, endsAt - neededMs)) throw error;
        if (isWanted && !isWanted()) throw error;
        await sleep(pauseMs, signal);
      }
    }
  }

  /** Learns the other nodes from one that has just responded. A node reached by TLS cannot name one without it. */
  async discover(node, { signal, endsAt }) {
    if (performance.now() < this.#discoverAt) return;
    this.#discoverAt = performance.now() + DISCOVER_EVERY_MS;
    try {
      const { bytes } = await this.exchange(node, { target: "/v1/nodes", signal, endsAt });
      const { urls } = JSON.parse(new TextDecoder().decode(bytes));
      const learned = urls.map(baseOf).filter(url => url.startsWith("https:") || node.startsWith("http:"));
      this.nodes = [...new Set([...this.#given, ...learned])];
    } catch { // the known nodes still serve
      this.#discoverAt = performance.now() + DISCOVER_RETRY_MS;
    }
  }
}
