/** The sample shop of {@code synap demo}: a client that uses only the server's public protocols. */
@NullMarked
package io.synap.server.cli.demo;

import org.jspecify.annotations.NullMarked;
