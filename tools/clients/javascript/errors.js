// The error that every failed call throws.

export class BelfryError extends Error {
  /** `status` is 0 if no node responded. `problem` is the response's problem document, if it has one. */
  constructor(status, problem, { retryAfterMs = 0, cause } = {}) {
    const fields = (problem.errors ?? []).map(error => `; ${error.pointer}: ${error.detail}`).join("");
    super(`${status || "no response:"} ${problem.code}: ${problem.detail}${fields}`, { cause });
    this.name = "BelfryError";
    this.status = status;
    this.code = problem.code;
    this.problem = problem;
    this.retryAfterMs = retryAfterMs;
    /** Whether the request may have taken effect, in this attempt or an earlier one. */
    this.uncertain = status === 0 || (status >= 500 && status !== 503 && status !== 507);
  }

  /** Whether the same request may succeed soon, here or at another node. An upgrade takes an operator. */
  get transient() {
    if (this.code === "upgrading" || this.status === 501) return false;
    return this.status === 0 || this.status === 429 || this.status >= 500 || this.problem.retryable === true;
  }
}

export function unreachable(node, cause) {
  const detail = `${node}: ${cause.cause?.message || cause.message}`;
  return new BelfryError(0, { code: "unreachable", detail }, { cause });
}

/** The error for a response that is no success. A proxy's response has no problem document. */
export function refusal({ status, headers, bytes }) {
  const text = new TextDecoder().decode(bytes), after = headers.get("Retry-After") ?? "0";
  let problem = { code: "http_error", detail: text.slice(0, 200) };
  try {
    if (typeof JSON.parse(text).code === "string") problem = JSON.parse(text);
  } catch { /* not JSON */ }
  const retryAfterMs = /^\d+$/.test(after) ? after * 1000 : Math.max(0, Date.parse(after) - Date.now() || 0);
  return new BelfryError(status, problem, { retryAfterMs });
}
