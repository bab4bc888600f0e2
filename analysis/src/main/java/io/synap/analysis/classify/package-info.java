/** Says of each error pattern who has to act, and why. {@code Classifier} decides, with rules and the corrections of users. */
@NullMarked
package io.synap.analysis.classify;

import org.jspecify.annotations.NullMarked;
