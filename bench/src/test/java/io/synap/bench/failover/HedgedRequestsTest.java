package io.synap.bench.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class HedgedRequestsTest {
    @Test
    void hangingOrFailedAttemptDoesNotBlockTheNextAttempt() throws IOException, InterruptedException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket unanswered = new Socket(silent.getInetAddress(), silent.getLocalPort())) {
            String result = HedgedRequests.firstSuccess(FailoverClient.TIMEOUT, attempt -> switch (attempt) {
                case 0 -> "read " + unanswered.getInputStream().read();
                case 1 -> throw new IOException("no leader");
                default -> "committed";
            });

            assertThat(result).isEqualTo("committed");
        }
    }
}
