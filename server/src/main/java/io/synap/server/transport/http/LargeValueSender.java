package io.synap.server.transport.http;

import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeJsonWriter;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerResponse;
import java.util.function.LongConsumer;

/**
 * Sends one large value in slices, as fast as the client reads. Confined to its event loop. At most a few slices are in
 * memory.
 */
final class LargeValueSender {
    /** The maximum number of slices that are written or validated in one event loop iteration. */
    private static final int SLICES_PER_ITERATION = 16;

    private final LargeValueBody body;
    private final LargeJsonWriter slices;
    private final HttpServerResponse response;
    private final Context context;
    private final HttpConnectionState connection;
    private final LongConsumer onFinished;
    private final JsonResultEncoder out = new JsonResultEncoder(64 * 1024);
    private boolean ended;

    LargeValueSender(
            LargeValueBody body,
            HttpServerResponse response,
            Context context,
            HttpConnectionState connection,
            LongConsumer onFinished) {
        this.body = body;
        this.slices = new LargeJsonWriter(body);
        this.response = response;
        this.context = context;
        this.connection = connection;
        this.onFinished = onFinished;
    }

    void start() {
        response.closeHandler(closed -> finish());
        response.exceptionHandler(failure -> finish());
        if (body.form() == LargeValueBody.Form.BYTES) {
            response.putHeader(
                    HeaderNames.CONTENT_LENGTH, Integer.toString(body.value().length()));
        } else {
            response.setChunked(true);
        }
        pump();
    }

    private void pump() {
        for (int i = 0; i < SLICES_PER_ITERATION; i++) {
            if (response.writeQueueFull()) {
                response.drainHandler(drained -> ifOpen(this::pump));
                return;
            }
            out.clear();
            if (slices.writeNext(out)) {
                Future<Void> sent = response.end(out.toBuffer());
                finish();
                connection.onResponseEnded(sent);
                return;
            }
            if (out.size() == 0) {
                // The value is still being validated as UTF-8, which takes several iterations.
                break;
            }
            connection.enterPhase(HttpConnectionState.Phase.SENDING, System.nanoTime());
            response.write(out.toBuffer());
        }
        context.runOnContext(next -> ifOpen(this::pump));
    }

    private void ifOpen(Runnable next) {
        if (!ended) {
            next.run();
        }
    }

    private void finish() {
        if (!ended) {
            ended = true;
            body.close();
            onFinished.accept(slices.writtenBytes());
        }
    }
}
