/** LLM providers: per-project selection, calls with retries and fallback, circuit breakers, and the response cache. */
@NullMarked
package io.synap.logs.assistant.ai;

import org.jspecify.annotations.NullMarked;
