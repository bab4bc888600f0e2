/** OTLP over gRPC, as a translation to the routes of OTLP/HTTP. */
@NullMarked
package io.synap.server.transport.http.grpc;

import org.jspecify.annotations.NullMarked;
