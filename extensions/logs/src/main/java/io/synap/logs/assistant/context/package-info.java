/** What a language model gets to know about the logs of a project: redacted evidence, the most important first. */
@NullMarked
package io.synap.logs.assistant.context;

import org.jspecify.annotations.NullMarked;
