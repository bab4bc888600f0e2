package io.synap.embeddings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.synap.analysis.meaning.Encoder;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
class MiniLmEncoderTest {
    @Test
    void paraphrasesWithoutSharedWordsHaveSimilarEmbeddings() throws ReflectiveOperationException {
        Encoder encoder = ServiceLoader.load(Encoder.class).findFirst().orElseThrow();
        try (encoder) {
            byte[] question = encoder.encode("the disk is full");

            assertThat(OnnxRuntimeLoader.unpackedFolder()).doesNotExist();
            assertThat(encoder.similarity(question, question)).isEqualTo(1);
            assertThat(encoder.similarity(question, encoder.encode("no space left on device")))
                    .isGreaterThan(0.3);
            assertThat(encoder.similarity(question, encoder.encode("invoice was paid by card")))
                    .isLessThan(encoder.similarityMin());
            assertThat(encoder.encode("x ".repeat(5000))).hasSameSizeAs(encoder.encode(""));
        }
        assertThatIllegalStateException().isThrownBy(() -> encoder.encode("after the end"));
    }

    @Test
    void tokenizerProducesBertTokenIds() throws IOException {
        try (InputStream in =
                Objects.requireNonNull(getClass().getResourceAsStream("/all-minilm-l6-v2-q-tokenizer.json"))) {
            WordPieceTokenizer pieces = new WordPieceTokenizer(in);

            assertThat(pieces.encode("Héllo, World!")).containsExactly(101, 7592, 1010, 2088, 999, 102);
            assertThat(pieces.encode("embeddings")).containsExactly(101, 7861, 8270, 4667, 2015, 102);
            assertThat(pieces.encode("x".repeat(101) + " 🙂")).containsExactly(101, 100, 100, 102);
            assertThat(pieces.encode("embeddings ".repeat(100)))
                    .hasSize(WordPieceTokenizer.TOKENS_MAX)
                    .endsWith(102);
        }
    }
}
