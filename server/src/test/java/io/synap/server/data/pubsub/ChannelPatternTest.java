package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests channel pattern matching. */
class ChannelPatternTest {
    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource({
        "a.b, a.b, true",
        "a.b, a.c, false",
        "a.*, a.b, true",
        "a.*, a, false",
        "a.*, a.b.c, false",
        "a.*, a., true",
        "*.b, a.b, true",
        "*, a, true",
        "*, a.b, false",
        "a.*.c, a.b.c, true",
        "a.*.c, a.b.d, false",
        "a.>, a.b, true",
        "a.>, a.b.c, true",
        "a.>, a, false",
        ">, a, true",
        ">, a.b.c, true",
        "a.#, a, true",
        "a.#, a.b.c, true",
        "a.#, b, false",
        "#, a.b, true",
        "*.#, a, true",
        "*.>, a, false",
        "a*, ab, false",
        "a*.b, a*.b, true",
    })
    void hierarchicalWildcardsMatchDotSeparatedLevels(String pattern, String channel, boolean expected) {
        WildcardSubscriptionTrie trie = new WildcardSubscriptionTrie();
        trie.put(new PatternSubscribers(ChannelPattern.levels(pattern), 0));
        List<PatternSubscribers> found = new ArrayList<>();
        trie.find(channel, found);
        assertThat(found).hasSize(expected ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"h?llo, hello, true", "h*, h.a.b, true", "h[ab]llo, hcllo, false", "a.b, a.b, true", "*, '', true"})
    void globPatternsMatchChannelNames(String pattern, String channel, boolean expected) {
        GlobSubscriptionIndex globs = new GlobSubscriptionIndex();
        globs.put(new PatternSubscribers(ChannelPattern.glob(bytes(pattern)), 0));
        List<PatternSubscribers> found = new ArrayList<>();
        globs.find(channel, found);
        assertThat(found).hasSize(expected ? 1 : 0);
    }

    @Test
    void patternIsRejectedIfItHasTooManyLevelsOrItsMultiLevelWildcardIsNotLast() {
        assertThatThrownBy(() -> ChannelPattern.levels("a.>.b")).isInstanceOf(SynapException.class);
        assertThatThrownBy(() -> ChannelPattern.levels("#.b")).isInstanceOf(SynapException.class);
        String many = ".".repeat(ChannelPattern.LEVELS_MAX - 2);
        assertThat(ChannelPattern.levels(many + ".*").kind()).isEqualTo(ChannelPattern.Kind.LEVELS);
        assertThatThrownBy(() -> ChannelPattern.levels(many + "..*")).isInstanceOf(SynapException.class);
        assertThat(ChannelPattern.levels(many + "..").kind()).isEqualTo(ChannelPattern.Kind.CHANNEL);
    }

    @Test
    void patternWithoutWildcardsIsAnExactChannel() {
        assertThat(ChannelPattern.levels("a.b")).isEqualTo(ChannelPattern.channel(bytes("a.b")));
        assertThat(ChannelPattern.levels("a.*").kind()).isEqualTo(ChannelPattern.Kind.LEVELS);
    }
}
