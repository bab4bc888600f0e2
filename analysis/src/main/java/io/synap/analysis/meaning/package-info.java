/** Finds the patterns that answer a question, by their words and by their meaning. */
@NullMarked
package io.synap.analysis.meaning;

import org.jspecify.annotations.NullMarked;
