/** HTTP for extensions: outbound calls, webhook signatures, trace context, and records of the server's requests. */
@NullMarked
package io.synap.extension.http;

import org.jspecify.annotations.NullMarked;
