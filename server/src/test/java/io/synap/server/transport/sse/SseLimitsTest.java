package io.synap.server.transport.sse;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.limit.ConnectionBufferBudget;
import org.junit.jupiter.api.Test;

/** Tests how the shared buffer budget limits the buffer of each SSE stream. */
final class SseLimitsTest {
    private static final long SHARED = 32 << 20;
    private static final int EACH = 1 << 20;

    private final ConnectionBufferBudget shared = new ConnectionBufferBudget(SHARED);

    @Test
    void bufferLimitOfEachSseClientShrinksAsTotalBufferUsageGrows() {
        SseLimits limits = new SseLimits(EACH, 0, 0, SHARED);
        shared.adjust(SHARED / 2);
        assertThat(limits.streamBytesMax(shared)).isEqualTo(EACH);
        shared.adjust(1);
        assertThat(limits.streamBytesMax(shared)).isEqualTo(SseLimits.LOW_MEMORY_BYTES_MAX);
        shared.adjust(SHARED / 2);
        assertThat(limits.streamBytesMax(shared)).isEqualTo(1);
        shared.adjust(-SHARED);
        assertThat(limits.streamBytesMax(shared)).isEqualTo(EACH);
    }

    @Test
    void memoryPressureNeverRaisesAnSseClientsBufferLimitAboveTheConfiguredValue() {
        shared.adjust(SHARED);
        assertThat(new SseLimits(4096, 0, 0, SHARED).streamBytesMax(shared)).isEqualTo(4096);
    }
}
