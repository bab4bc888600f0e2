/** The commands that list, show and edit the patterns of a project. */
@NullMarked
package io.synap.logs.analysis.patterncommand;

import org.jspecify.annotations.NullMarked;
