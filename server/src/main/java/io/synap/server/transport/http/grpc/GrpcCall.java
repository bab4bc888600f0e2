package io.synap.server.transport.http.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.server.core.socket.GrpcMessageRequest;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.server.GrpcServerResponse;
import java.io.IOException;
import java.util.Base64;

/**
 * Presents a gRPC call as a request to an HTTP route, and translates the route's response back to gRPC. Confined to its
 * event loop.
 */
public final class GrpcCall extends GrpcMessageRequest {
    /** The protobuf field number of {@code google.rpc.Status.message}. */
    private static final int STATUS_MESSAGE_FIELD = 2;

    private static final String PROTOBUF = "application/x-protobuf";
    private static final int MESSAGE_BYTES_MAX = 1000;

    private final GrpcServerResponse<Buffer, Buffer> response;

    /** The routes recognize gzip by the first bytes of a body, so each message can be compressed or not. */
    GrpcCall(HttpServerRequest request, String route, GrpcServerResponse<Buffer, Buffer> response) {
        super(
                request,
                route,
                MultiMap.caseInsensitiveMultiMap()
                        .addAll(request.headers())
                        .set(HttpHeaders.CONTENT_TYPE, PROTOBUF)
                        .remove(HttpHeaders.CONTENT_LENGTH)
                        .remove(HttpHeaders.ACCEPT_ENCODING));
        this.response = response;
    }

    @Override
    protected void refuseMalformed(String reason) {
        var _ = response.status(GrpcStatus.INVALID_ARGUMENT)
                .statusMessage(reason)
                .end();
    }

    /** Ends the call with the reply of the cluster's leader. */
    public Future<Void> reply(HttpClientResponse leader) {
        if (!isEnded()) {
            handler(_ -> {}).resume();
        }
        return leader.body().compose(body -> reply(leader.statusCode(), leader.headers(), body));
    }

    /** Ends the call with the reply of its route. */
    public Future<Void> reply(int httpStatus, MultiMap httpHeaders, Buffer body) {
        if (httpStatus == 200) {
            return response.end(body);
        }
        GrpcStatus status = status(httpStatus);
        String message = TextTruncation.line(message(httpStatus, httpHeaders, body), MESSAGE_BYTES_MAX);
        String retrySeconds = httpHeaders.get(HttpHeaders.RETRY_AFTER);
        if (status == GrpcStatus.UNAVAILABLE && retrySeconds != null) {
            response.trailers().set("grpc-status-details-bin", retryInfo(message, Long.parseLong(retrySeconds)));
        }
        return response.status(status).statusMessage(message).end();
    }

    /**
     * Maps an HTTP status to a gRPC status. All exporters retry UNAVAILABLE, so OTLP recommends it for backpressure
     * too.
     */
    private static GrpcStatus status(int httpStatus) {
        return switch (httpStatus) {
            case 401 -> GrpcStatus.UNAUTHENTICATED;
            case 403, 421 -> GrpcStatus.PERMISSION_DENIED;
            case 404 -> GrpcStatus.NOT_FOUND;
            case 405, 501 -> GrpcStatus.UNIMPLEMENTED;
            case 408 -> GrpcStatus.DEADLINE_EXCEEDED;
            case 409 -> GrpcStatus.FAILED_PRECONDITION;
            case 413, 431 -> GrpcStatus.RESOURCE_EXHAUSTED;
            default -> httpStatus == 429 || httpStatus >= 500 ? GrpcStatus.UNAVAILABLE : GrpcStatus.INVALID_ARGUMENT;
        };
    }

    /**
     * Extracts the error message. A command's error is a {@code google.rpc.Status}; an error of the earlier checks is a
     * problem details object.
     */
    private static String message(int httpStatus, MultiMap headers, Buffer body) {
        try {
            return PROTOBUF.equals(headers.get(HttpHeaders.CONTENT_TYPE))
                    ? ByteString.copyFrom(UnknownFieldSet.parseFrom(body.getBytes())
                                    .getField(STATUS_MESSAGE_FIELD)
                                    .getLengthDelimitedList())
                            .toStringUtf8()
                    : SnakeCaseJson.MAPPER
                            .readTree(body.getBytes())
                            .path("detail")
                            .asText();
        } catch (IOException e) {
            return "HTTP status " + httpStatus;
        }
    }

    /**
     * Encodes a {@code google.rpc.Status} with a {@code RetryInfo} in Base64. The protobuf field numbers are: Status (1
     * code, 2 message, 3 details), Any (1 type_url, 2 value), RetryInfo (1 retry_delay) and Duration (1 seconds).
     */
    private static String retryInfo(String message, long seconds) {
        ByteString detail = field(1, ByteString.copyFromUtf8("type.googleapis.com/google.rpc.RetryInfo"))
                .concat(field(2, field(1, field(1, seconds))));
        ByteString status = field(1, GrpcStatus.UNAVAILABLE.code)
                .concat(field(2, ByteString.copyFromUtf8(message)))
                .concat(field(3, detail));
        return Base64.getEncoder().withoutPadding().encodeToString(status.toByteArray());
    }

    private static ByteString field(int number, ByteString value) {
        return UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(value)
                .build()
                .toByteString(number);
    }

    private static ByteString field(int number, long value) {
        return UnknownFieldSet.Field.newBuilder().addVarint(value).build().toByteString(number);
    }
}
