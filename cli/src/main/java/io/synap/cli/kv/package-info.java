/** The key-value CLI commands. */
@NullMarked
package io.synap.cli.kv;

import org.jspecify.annotations.NullMarked;
