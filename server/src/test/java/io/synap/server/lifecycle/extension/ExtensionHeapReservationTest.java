package io.synap.server.lifecycle.extension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.logs.store.LogAnalysisCounters;
import org.junit.jupiter.api.Test;

class ExtensionHeapReservationTest {
    private static final int MB = 1 << 20;
    private final LogAnalysisCounters counters = new LogAnalysisCounters();

    private ExtensionHeapReservation admitted(long bytes) {
        ExtensionHeapReservation heap = new ExtensionHeapReservation(counters, 32 * MB);
        heap.admit(bytes);
        return heap;
    }

    @Test
    void largeRequestIsRejectedWhileTheHeapBudgetForLogAnalysisIsExhausted() {
        ExtensionHeapReservation first = admitted(4 * MB);
        admitted(4 * MB).close();
        counters.memoryBytes.set(20 * MB);
        counters.jobHeapBytes.set(4 * MB);

        assertThatThrownBy(() -> admitted(MB)).hasMessageContaining("logs.heap_bytes_max");
        admitted(1000).close();
        first.close();
        admitted(10 * MB).close();
        assertThat(counters.requestHeapBytes).hasValue(0);
    }
}
