package io.synap.server.core.socket;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(60)
class HttpClientFactoryTest {
    @Test
    void idleConnectionResetIsNotLogged() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger("io.vertx.core.net.impl.ConnectionBase");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        Vertx vertx = Vertx.vertx();
        try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            HttpClient client = HttpClientFactory.create(vertx, new HttpClientOptions(), new PoolOptions());
            Promise<Void> closed = Promise.promise();
            AtomicReference<String> loop = new AtomicReference<>();
            var body = client.request(
                            HttpMethod.GET,
                            peer.getLocalPort(),
                            peer.getInetAddress().getHostAddress(),
                            "/")
                    .compose(request -> {
                        request.connection().closeHandler(_ -> {
                            loop.set(Thread.currentThread().getName());
                            closed.complete();
                        });
                        return request.send().compose(HttpClientResponse::body);
                    });
            try (Socket socket = peer.accept()) {
                assertThat(socket.getInputStream().read()).isEqualTo('G');
                socket.getOutputStream().write("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok".getBytes(US_ASCII));
                assertThat(body.await(30, SECONDS)).hasToString("ok");
                socket.setSoLinger(true, 0);
            }
            closed.future().await(30, SECONDS);

            logger.detachAppender(lines);
            // The servers of other tests have the same logger.
            assertThat(lines.list).noneMatch(line -> line.getThreadName().equals(loop.get()));
        } finally {
            logger.detachAppender(lines);
            vertx.close().await();
        }
    }
}
