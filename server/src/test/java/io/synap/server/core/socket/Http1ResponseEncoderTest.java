package io.synap.server.core.socket;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.AsciiString;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class Http1ResponseEncoderTest {
    private static final String OK = "HTTP/1.1 200 OK\r\n";

    private final List<Runnable> tasks = new ArrayList<>();
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Http1ResponseEncoder encoder = Http1ResponseEncoder.install(
            channel.pipeline().addLast("httpEncoder", new HttpResponseEncoder()),
            new Http1ResponseEncoder.Shared(tasks::add));

    @Test
    void defaultHeadersAreAddedOnlyToTheNextResponseAndNeverOverrideExplicitHeaders() {
        encoder.setDefaultHeaders(
                List.of(AsciiString.of("vary"), "origin", "etag", new AsciiString("x\"1\"").subSequence(1, 4, false)));
        HttpResponse first = full();
        first.headers().set("Vary", "accept");
        write(first);
        write(full());
        endTurn();
        assertThat(sent()).isEqualTo(OK + "etag: \"1\"\r\nVary: accept\r\n\r\n" + OK + "\r\n");
    }

    @Test
    void longHeaderValueWithLatin1CharactersIsSentUnchanged() {
        String value = "é".repeat(5_000);
        encoder.setDefaultHeaders(List.of("a", "b"));
        HttpResponse response = full();
        response.headers().set("location", value);
        write(response);
        endTurn();
        assertThat(sent()).isEqualTo(OK + "a: b\r\nlocation: " + value + "\r\n\r\n");
    }

    @Test
    void fullResponseIsFlushedAtTheEndOfTheEventLoopIteration() {
        write(full());
        assertThat(sent()).isEmpty();
        endTurn();
        assertThat(sent()).isEqualTo(OK + "\r\n");
    }

    @Test
    void aQueuedResponseIsSentBeforeTheConnectionCloses() {
        write(full());
        var _ = channel.pipeline().close();
        assertThat(sent()).isEqualTo(OK + "\r\n");
    }

    @Test
    void bufferedResponseIsFlushedBeforeAProtocolUpgrade() {
        write(full());
        channel.pipeline().remove(encoder);
        assertThat(sent()).isEqualTo(OK + "\r\n");
    }

    @Test
    void chunkedResponseToHeadRequestOmitsTheTerminatingChunk() {
        String head = OK + "transfer-encoding: chunked\r\n\r\n";
        for (boolean isHead : List.of(true, false)) {
            encoder.beginRequest(isHead);
            HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
            HttpUtil.setTransferEncodingChunked(response, true);
            write(response);
            write(LastHttpContent.EMPTY_LAST_CONTENT);
        }
        assertThat(sent()).isEqualTo(head + head + "0\r\n\r\n");
    }

    private static HttpResponse full() {
        return new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK, Unpooled.EMPTY_BUFFER);
    }

    private void write(Object message) {
        var _ = channel.pipeline().writeAndFlush(message);
    }

    private void endTurn() {
        tasks.forEach(Runnable::run);
    }

    private String sent() {
        StringBuilder text = new StringBuilder();
        for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
            text.append(next.toString(ISO_8859_1));
            next.release();
        }
        return text.toString();
    }
}
