package io.synap.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.SynapServer;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The plain {@code synap-server} shares Logback with the application, here with this module's {@code logback-test.xml}. */
final class ApplicationLoggingIT {
    @Test
    void applicationKeepsItsAppendersAndLevelsWhenASettingChanges() throws IOException {
        SynapServer server = SynapServer.start(SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "http.enabled=false",
                        "resp.port=0",
                        "replication.enabled=false",
                        "persistence.enabled=false")));
        try (Closeable _ = server::close;
                Socket redis = new Socket(InetAddress.getLoopbackAddress(), server.respPort())) {
            redis.getOutputStream().write("CONFIG SET maxmemory 64mb\r\n".getBytes(StandardCharsets.UTF_8));
            assertThat(redis.getInputStream().readNBytes(3)).asString().isEqualTo("+OK");
        }

        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        assertThat(context.getLogger("ROOT").getAppender("application")).isNotNull();
        assertThat(context.getLogger("shop").isDebugEnabled()).isTrue();
    }
}
