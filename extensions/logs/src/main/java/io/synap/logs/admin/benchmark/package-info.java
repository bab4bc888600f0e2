/** The server's built-in benchmark: a few operations of each command family, called through the in-process client. */
@NullMarked
package io.synap.logs.admin.benchmark;

import org.jspecify.annotations.NullMarked;
