// Supplies the bearer token: an API key, or the access token of a session that it keeps alive.

// A used refresh token works for ten more seconds, so a lost request must be repeated within them.
const REFRESH_TIMEOUT_MS = 4_000;

export class Credentials {
  #transport;
  #options;
  #token;
  #refreshToken;
  #renewal;

  constructor(transport, options) {
    if ("key" in options && !options.key) throw new TypeError("key is empty: pass an API key, or leave key out");
    if (options.key && (options.login || options.refreshToken)) {
      throw new TypeError("pass either key, or login or refreshToken");
    }
    if (Boolean(options.login) !== Boolean(options.password)) throw new TypeError("login and password go together");
    this.#transport = transport;
    this.#options = options;
    this.#token = options.key;
    this.#refreshToken = options.refreshToken;
  }

  /** Calls `attempt` with the Authorization header, and once more with a new token if that one is refused. */
  async authorized(attempt) {
    const renewable = this.#options.login || this.#refreshToken;
    const header = () => this.#token ? { Authorization: `Bearer ${this.#token}` } : {};
    if (renewable && !this.#token) await this.#renew();
    const used = this.#token;
    try {
      return await attempt(header());
    } catch (error) {
      if (!renewable || error.code !== "unauthorized") throw error;
      if (this.#token === used) await this.#renew();
      return attempt(header());
    }
  }

  /** Concurrent requests share one renewal. */
  #renew() {
    this.#renewal ??= this.#newSession().then(async session => {
      this.#token = session.access_token;
      this.#refreshToken = session.refresh_token;
      await this.#options.onSession?.(session);
    }).finally(() => { this.#renewal = undefined; });
    return this.#renewal;
  }

  async #newSession() {
    const { login, password } = this.#options;
    if (this.#refreshToken) {
      try {
        const timeoutMs = Math.min(REFRESH_TIMEOUT_MS, this.#transport.timeoutMs);
        return await this.#post("/v1/auth/refresh", { refresh_token: this.#refreshToken }, timeoutMs);
      } catch (error) {
        if (!login || error.status !== 401) throw error;
      }
    }
    return this.#post("/v1/auth/login", { login, password });
  }

  async #post(target, body, timeoutMs) {
    const request = { method: "POST", target, headers: { "Content-Type": "application/json" }, timeoutMs };
    const { bytes } = await this.#transport.send({ ...request, body: JSON.stringify(body) });
    return JSON.parse(new TextDecoder().decode(bytes));
  }
}
