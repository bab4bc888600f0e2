package io.synap.protocol.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class StrictUtf8Test {
    @Test
    void replacementCharacterIsValidButATruncatedSequenceIsNot() throws CharacterCodingException {
        byte[] bytes = "a\ufffd".getBytes(StandardCharsets.UTF_8);

        assertThat(StrictUtf8.decode(bytes, 1, 3)).isEqualTo("\ufffd");
        assertThatThrownBy(() -> StrictUtf8.decode(bytes, 1, 2)).isInstanceOf(CharacterCodingException.class);
    }
}
