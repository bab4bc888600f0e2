package io.synap.bench.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TcpSocketStatsTest {
    private static final Set<Long> PIDS = Set.of(1L, 2L, 3L);

    private static String line(long pid, int local, int peer, long sent) {
        return "0  0  [::ffff:127.0.0.1]:%d  127.0.0.1:%d users:((\"java\",pid=%d,fd=7)) cubic rto:204 bytes_sent:%d"
                .formatted(local, peer, pid, sent);
    }

    @Test
    void bytesSentBetweenMonitoredProcessesAreSummedAndCanBeFilteredByReceiver() {
        TcpSocketStats before = TcpSocketStats.parse(
                List.of(line(1, 10, 20, 5), line(2, 20, 10, 5), line(1, 10, 29, 900), line(2, 29, 10, 900)), PIDS);
        TcpSocketStats after = TcpSocketStats.parse(
                List.of(
                        line(1, 10, 20, 6),
                        line(2, 20, 10, 15),
                        line(1, 10, 30, 100),
                        line(3, 30, 10, 1_000),
                        line(1, 10, 40, 10_000),
                        line(4, 40, 10, 100_000)),
                PIDS);

        assertThat(after.count()).isEqualTo(5);
        assertThat(after.sentSince(before)).isEqualTo(1_111);
        assertThat(after.sentSince(before, (_, receiver) -> receiver == 1)).isEqualTo(1_010);
    }
}
