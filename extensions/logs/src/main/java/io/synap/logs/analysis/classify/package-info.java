/**
 * Gives each error pattern a category and a severity. {@code PatternClassifier} decides, with rules and the corrections
 * of users.
 */
@NullMarked
package io.synap.logs.analysis.classify;

import org.jspecify.annotations.NullMarked;
