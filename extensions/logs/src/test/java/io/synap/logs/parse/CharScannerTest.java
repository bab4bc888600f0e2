package io.synap.logs.parse;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CharScannerTest {
    @Test
    void aCutNeverSplitsASurrogatePair() {
        assertThat(CharScanner.cut("a😀b", 2)).isEqualTo("a");
        assertThat(CharScanner.cut("a😀b", 3)).isEqualTo("a😀");
    }

    @Test
    void onlyALongerTextGetsAnEllipsis() {
        assertThat(CharScanner.abridge("a😀b", 2)).isEqualTo("a…");
        assertThat(CharScanner.abridge("a😀b", 4)).isEqualTo("a😀b");
    }
}
