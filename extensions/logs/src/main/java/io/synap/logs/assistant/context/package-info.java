/** The LLM context for a project's logs: redacted evidence, the most important first. */
@NullMarked
package io.synap.logs.assistant.context;

import org.jspecify.annotations.NullMarked;
