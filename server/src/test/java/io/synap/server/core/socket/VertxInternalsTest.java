package io.synap.server.core.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.transport.Transport;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class VertxInternalsTest {
    @Test
    void creatingVertxWritesNothingToTheTempDirectory(@TempDir Path temporary) {
        VertxOptions options = new VertxOptions().setEventLoopPoolSize(1);
        options.getFileSystemOptions()
                .setFileCacheDir(temporary.resolve("cache").toString());

        Vertx vertx = VertxInternals.create(options, Transport.NIO);
        try {
            assertThat(temporary).isEmptyDirectory();
        } finally {
            vertx.close().await();
        }
    }
}
