/** Explains patterns and analyses and answers questions about them, by a language model or else by rules. */
@NullMarked
package io.synap.logs.assistant;

import org.jspecify.annotations.NullMarked;
