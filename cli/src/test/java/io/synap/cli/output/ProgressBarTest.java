package io.synap.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class ProgressBarTest {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private long nanos;

    private String printed() {
        return err.toString(StandardCharsets.UTF_8);
    }

    @Test
    void aBarShowsTheProgressTheRateAndTheRemainingTime() {
        ProgressBar progress = new ProgressBar("import", 4000, err, AnsiStyle.PLAIN, true, () -> nanos);
        nanos = 2_000_000_000L;
        progress.advance(1000);
        assertThat(printed())
                .isEqualTo("\rimport  [" + "█".repeat(7) + " ".repeat(23)
                        + "]  25%  1,000/4,000  500/s  7 s left\u001b[K");
    }

    @Test
    void aBarIsDrawnAtMostTenTimesASecond() {
        ProgressBar progress = new ProgressBar("import", 0, err, AnsiStyle.PLAIN, true, () -> nanos);
        for (int i = 0; i < 1000; i++) {
            nanos += 1_000_000;
            progress.advance(1);
        }
        assertThat(printed().chars().filter(each -> each == '\r').count()).isEqualTo(10);
    }

    @Test
    void withoutTerminalOnlyFinalSummaryIsPrinted() {
        try (ProgressBar progress = new ProgressBar("export", 10, err, AnsiStyle.PLAIN, false, () -> nanos)) {
            progress.advance(10);
            nanos = 1_500_000_000L;
        }
        assertThat(printed()).isEqualTo("export  10 in 1.5 s\n");
    }
}
