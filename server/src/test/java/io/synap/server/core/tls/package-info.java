/** TLS over real sockets, with certificates that the tests create. */
@NullMarked
package io.synap.server.core.tls;

import org.jspecify.annotations.NullMarked;
