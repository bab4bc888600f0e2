package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BlockingFileStoreTest {
    @Test
    void fileHandleEqualsOnlyItself(@TempDir Path folder) throws IOException {
        FileStore store = new BlockingFileStore().store();
        try (FileHandle first = store.create(folder.resolve("first"));
                FileHandle second = store.create(folder.resolve("second"))) {
            assertThat(List.of(first, second).indexOf(second)).isOne();
        }
    }
}
