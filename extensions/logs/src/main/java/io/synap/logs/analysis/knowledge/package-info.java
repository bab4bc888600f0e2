/** The knowledge base: causes and solutions of errors, and which of them fit a pattern or a text. */
@NullMarked
package io.synap.logs.analysis.knowledge;

import org.jspecify.annotations.NullMarked;
