package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.apache.ratis.grpc.GrpcFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftClientFactoryTest {
    @Test
    void theTlsContextIsSharedUntilACertificateChanges(@TempDir Path folder) throws IOException {
        File pem = Files.createFile(folder.resolve("member.pem")).toFile();
        RaftClientFactory factory = new RaftClientFactory(new RaftGroupClient.Tls(pem, pem, pem));
        GrpcFactory first = factory.transport();
        assertThat(factory.transport()).isSameAs(first);

        Files.setLastModifiedTime(pem.toPath(), FileTime.fromMillis(1_000));

        assertThat(factory.transport()).isNotSameAs(first);
    }
}
