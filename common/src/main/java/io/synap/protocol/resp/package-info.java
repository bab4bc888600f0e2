/** The Redis protocol over raw memory: parses requests and writes numbers. It does no network I/O. */
@NullMarked
package io.synap.protocol.resp;

import org.jspecify.annotations.NullMarked;
