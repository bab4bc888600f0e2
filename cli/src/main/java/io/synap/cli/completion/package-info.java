/** Shell completion scripts. */
@NullMarked
package io.synap.cli.completion;

import org.jspecify.annotations.NullMarked;
