/** The benchmark that is built into the server: a few operations of each family, called by the client in its own process. */
@NullMarked
package io.synap.logs.admin.benchmark;

import org.jspecify.annotations.NullMarked;
