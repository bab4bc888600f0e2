/** The providers of AI models: which ones a project uses, the calls to them, their circuit breakers, and the cache of answers. */
@NullMarked
package io.synap.logs.assistant.ai;

import org.jspecify.annotations.NullMarked;
