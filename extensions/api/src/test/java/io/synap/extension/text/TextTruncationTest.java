package io.synap.extension.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TextTruncationTest {
    @Test
    void truncationNeverSplitsASurrogatePair() {
        assertThat(TextTruncation.truncate("a😀b", 2)).isEqualTo("a");
        assertThat(TextTruncation.truncate("a😀b", 3)).isEqualTo("a😀");
    }

    @Test
    void ellipsisIsAddedOnlyWhenTextIsTruncated() {
        assertThat(TextTruncation.abridge("a😀b", 2)).isEqualTo("a…");
        assertThat(TextTruncation.abridge("a😀b", 4)).isEqualTo("a😀b");
    }
}
