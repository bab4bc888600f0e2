package io.synap.replication.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class FileErrorsTest {
    /** The error's number depends on the system, so the test finds it by its message. */
    @Test
    void exceededQuotaCountsAsAFullDisk() {
        List<String> messages = IntStream.range(1, 128)
                .mapToObj(FileErrors::message)
                .filter(message -> message.contains("quota exceeded"))
                .toList();
        assumeFalse(messages.isEmpty(), "the messages of the C library are translated");

        assertThat(FileErrors.isFull(new IOException(messages.getFirst()))).isTrue();
    }
}
