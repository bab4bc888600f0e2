package io.synap.logs.query.semantic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.synap.analysis.meaning.Encoder;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class SemanticPatternSearchTest {
    /** Wraps the built-in encoder and records the texts that it encodes. */
    public static final class Recording implements Encoder {
        private final Encoder inner = new LexicalEmbeddingEncoder();
        private final List<String> texts = new CopyOnWriteArrayList<>();

        @Override
        public String name() {
            return "recording";
        }

        @Override
        public byte[] encode(String text) {
            texts.add(text);
            return inner.encode(text);
        }

        @Override
        public double similarity(byte[] first, byte[] second) {
            return inner.similarity(first, second);
        }

        @Override
        public double similarityMin() {
            return inner.similarityMin();
        }
    }

    private static final Duration ENOUGH = Duration.ofHours(1);

    private final Recording encoder = new Recording();
    private final List<PatternSummary> patterns = new ArrayList<>(List.of(
            PatternFixtures.of("disk", "write failed: no space left on device <*>", 1),
            PatternFixtures.of("refused", "upstream <*> refused the connection", 1),
            PatternFixtures.of("rejected", "upstream <*> rejected the connection", 9),
            PatternFixtures.of("heap", "java.lang.OutOfMemoryError in <*>", 1),
            PatternFixtures.of("usb", "usbcore: driver <*> registered", 1),
            PatternFixtures.of("chinese", "数据库连接失败 <*>", 1),
            PatternFixtures.of("variable", "<*>", 1)));

    private SemanticPatternSearch search(long bytesMax, Duration encoding) {
        return new SemanticPatternSearch(project -> patterns.stream(), () -> encoder, bytesMax, encoding, ENOUGH);
    }

    private static List<String> ids(SemanticPatternSearch.Result result) {
        return result.matches().stream().map(SemanticPatternSearch.Match::id).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "is the disk full?, disk",
        "refusing connections, refused",
        "rejects connections, rejected",
        "not enough RAM, heap",
        "USB, usb",
        "registerd, usb",
        "连接, chinese"
    })
    void mostRelevantPatternRanksFirst(String question, String id) {
        assertThat(ids(search(1 << 20, ENOUGH).find("a", question, 1))).containsExactly(id);
    }

    @Test
    void searchStopsAtTimeLimitAndSetsTimedOutFlag() {
        SemanticPatternSearch hurried =
                new SemanticPatternSearch(_ -> patterns.stream(), () -> encoder, 0, ENOUGH, Duration.ZERO);

        assertThat(hurried.find("a", "disk", 5)).matches(found -> found.timedOut() && found.patterns() == 0);
        assertThat(search(1 << 20, ENOUGH).find("a", "disk", 5).timedOut()).isFalse();
    }

    @Test
    void unrelatedQueryReturnsNoMatches() {
        assertThat(search(1 << 20, ENOUGH).find("a", "where is the giraffe?", 5).matches())
                .isEmpty();
    }

    @Test
    void queryWithoutWordsOrOverLengthLimitIsRejected() {
        for (String question : List.of("", " <*> ?", "x".repeat(1001))) {
            assertThatExceptionOfType(SynapException.class)
                    .isThrownBy(() -> search(0, ENOUGH).find("a", question, 5));
        }
    }

    @Test
    void embeddingsAreRecomputedOnlyForChangedPatterns() {
        SemanticPatternSearch search = search(1 << 20, ENOUGH);
        var _ = search.find("a", "disk", 5);
        encoder.texts.clear();
        patterns.set(0, PatternFixtures.of("disk", "read failed on device <*>", 1));

        assertThat(search.find("a", "disk", 5).patternsWithoutVector()).isZero();
        assertThat(encoder.texts).containsExactly("disk", "read failed on device");
    }

    @Test
    void searchFallsBackToKeywordsUntilBackgroundEmbeddingCompletes() {
        SemanticPatternSearch search = search(1 << 20, Duration.ZERO);

        SemanticPatternSearch.Result found = search.find("a", "space", 5);
        assertThat(found.patternsWithoutVector()).isEqualTo(found.patterns()).isEqualTo(patterns.size());
        assertThat(found.matches().getFirst())
                .returns("disk", SemanticPatternSearch.Match::id)
                .returns(1.0, SemanticPatternSearch.Match::score)
                .returns(null, SemanticPatternSearch.Match::meaningRank);
        while (found.patternsWithoutVector() > 0) {
            found = search.find("a", "space", 5);
        }
        assertThat(found.matches().getFirst().meaningRank()).isEqualTo(1);
    }

    @Test
    void topResultsContainBestMatchesAmong5000Patterns() {
        IntStream.range(0, 5000)
                .forEach(i -> patterns.add(PatternFixtures.of("p" + i, "connection of shop " + i + " is open", 1)));

        assertThat(ids(search(0, ENOUGH).find("a", "refused connection of shop 4321", 3)))
                .contains("refused", "p4321");
    }

    @Test
    void fullEmbeddingCacheEvictsVectorsOfOtherProjectsFirst() {
        EmbeddingCache embeddingCache = new EmbeddingCache(3500);
        byte[] vector = new byte[1000];
        for (String project : List.of("old", "recent", "new", "new")) {
            assertThat(embeddingCache.put(project, "text " + embeddingCache.nextRound(), vector))
                    .isTrue();
        }
        assertThat(embeddingCache.get("old", "text 1")).isNull();
        assertThat(embeddingCache.get("recent", "text 2")).isNotNull();
        assertThat(embeddingCache.put("new", "third", vector)).isTrue();
        assertThat(embeddingCache.put("new", "fourth", vector)).isFalse();

        long round = embeddingCache.nextRound();
        assertThat(embeddingCache.get("new", "third")).isNotNull();
        embeddingCache.keepUsedSince("new", round);
        assertThat(embeddingCache.put("new", "fourth", vector)).isTrue();
        assertThat(embeddingCache.get("new", "third")).isNotNull();
        assertThat(embeddingCache.get("new", "text 3")).isNull();
    }

    @Test
    void encoderIsLoadedFromPluginJarOrFallsBackToBuiltIn(@TempDir Path folder) throws IOException {
        try (ZipOutputStream jar = new ZipOutputStream(Files.newOutputStream(folder.resolve("own.jar")))) {
            jar.putNextEntry(new ZipEntry("META-INF/services/" + Encoder.class.getName()));
            jar.write(Recording.class.getName().getBytes(UTF_8));
        }

        assertThat(EmbeddingEncoderLoader.load(folder.toString()).name()).isEqualTo("recording");
        assertThat(EmbeddingEncoderLoader.load(folder.resolve("absent").toString())
                        .name())
                .isEqualTo("built-in");
    }
}
