package io.synap.server.process.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RegisterHistoryTest {
    private final RegisterHistory history = new RegisterHistory();

    @Test
    void linearizabilityCheckerAcceptsAReadOfTheOldValueDuringAConcurrentWrite() {
        history.wrote("a", 0, 10);
        history.wrote("b", 5, 15);
        history.read("a", 12, 20);
        history.read("b", 21, 22);
        assertThat(history.isLinearizable()).isTrue();
    }

    @Test
    void staleReadIsNotLinearizable() {
        history.wrote("a", 0, 1);
        history.wrote("b", 2, 3);
        history.read("a", 4, 5);
        assertThat(history.isLinearizable()).isFalse();
    }

    @Test
    void readingOldValueAfterNewValueIsNotLinearizable() {
        history.wrote("a", 0, 1);
        history.mayHaveWritten("b", 2);
        history.read("b", 3, 4);
        history.read("a", 5, 6);
        assertThat(history.isLinearizable()).isFalse();
    }

    @Test
    void validHistoryOf20000OperationsIsLinearizable() {
        for (int i = 0; i < 20_000; i += 2) {
            history.wrote("a" + i, 10L * i, 10L * i + 25);
            history.read("a" + i, 10L * i + 12, 10L * i + 30);
            if (i % 1_000 == 0) {
                history.mayHaveWritten("lost" + i, 10L * i);
            }
        }
        assertThat(history.isLinearizable()).isTrue();
    }

    @Test
    void lostWriteIsNotLinearizable() {
        history.wrote("a", 0, 1);
        history.read(null, 2, 3);
        assertThat(history.isLinearizable()).isFalse();
    }

    @Test
    void unacknowledgedWriteMayTakeEffectLateOrNever() {
        history.wrote("a", 0, 1);
        history.mayHaveWritten("b", 2);
        history.read("a", 3, 4);
        assertThat(history.isLinearizable()).isTrue();
        history.read("b", 5, 6);
        assertThat(history.isLinearizable()).isTrue();
    }
}
