package io.synap.protocol.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SpellingSuggesterTest {
    private static final List<String> WORDS =
            List.of("get", "getset", "set", "subscribe", "stats", "--ttl", "--output", "http.host", "http.port");

    @ParameterizedTest
    @CsvSource({
        "gte, get",
        "sbuscribe, subscribe",
        "stat, stats",
        "--tll, --ttl",
        "--out, --output",
        "SET, set",
        "http.prot, http.port",
        "HTTP.HOTS, http.host"
    })
    void suggestsIntendedWordForTypo(String typed, String meant) {
        assertThat(SpellingSuggester.suggest(typed, WORDS)).first().isEqualTo(meant);
    }

    @ParameterizedTest
    @CsvSource({"flamingo", "--", "kafka.brokers", "''"})
    void nothingIsSuggestedWhenNoWordIsSimilar(String typed) {
        assertThat(SpellingSuggester.suggest(typed, WORDS)).isEmpty();
    }

    @Test
    void returnsAtMostThreeSuggestions() {
        assertThat(SpellingSuggester.suggest("aab", List.of("aaa", "aac", "aad", "aae")))
                .hasSize(3);
    }

    @Test
    void distanceCountsInsertedDeletedReplacedAndSwappedLetters() {
        assertThat(SpellingSuggester.distance("fsync", "fsync")).isZero();
        assertThat(SpellingSuggester.distance("fsyn", "fsync")).isEqualTo(1);
        assertThat(SpellingSuggester.distance("fsyncs", "fsync")).isEqualTo(1);
        assertThat(SpellingSuggester.distance("fsinc", "fsync")).isEqualTo(1);
        assertThat(SpellingSuggester.distance("fsycn", "fsync")).isEqualTo(1);
        assertThat(SpellingSuggester.distance("", "fsync")).isEqualTo(5);
    }
}
