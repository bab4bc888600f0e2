package io.synap.protocol.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the correctness and speed of glob matching with long patterns and long inputs. */
final class GlobTest {
    private static final long SEED = Long.getLong("synap.seed", 1);
    private static final String LETTERS = "ab-^]\\*?[\u00e9";

    private static Glob glob(String pattern) {
        return new Glob(pattern.getBytes(ISO_8859_1));
    }

    private static String text(Random random, int lengthMax) {
        StringBuilder text = new StringBuilder();
        for (int left = random.nextInt(lengthMax + 1); left > 0; left--) {
            text.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
        }
        return text.toString();
    }

    @Test
    void repeatingAStarOrCharacterClassMemberDoesNotChangeWhichInputsMatch() {
        Random random = new Random(SEED);
        for (int i = 0; i < 2000; i++) {
            String start = new String[] {"*", "[z", "[^z"}[i % 3];
            String rest = text(random, 8);
            Glob brief = glob(start + rest);
            Glob padded = glob(start + start.substring(start.length() - 1).repeat(600) + rest);
            for (int k = 0; k < 30; k++) {
                String text = text(random, 3);
                assertThat(padded.matches(text))
                        .as("seed %d: %s%s on %s", SEED, start, rest, text)
                        .isEqualTo(brief.matches(text));
            }
        }
    }

    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void matchingStaysFastWithAMillionAsterisksAndAHugeCharacterClass() {
        Glob glob = glob("*".repeat(1 << 20) + "[" + "x".repeat(1 << 20) + "0-9]");
        for (int i = 0; i < 20_000; i++) {
            assertThat(glob.matches("customer:" + i)).isTrue();
            assertThat(glob.matches(i + ":customer")).isFalse();
        }
    }

    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void longPatternSegmentOnLongInputMatchesWithinTimeout() {
        String text = "a".repeat(1 << 16);
        String symbols = "[bcdefghijklmnopqrstuvwxyz0123456789a]".repeat(1 << 15);
        for (String end : new String[] {"b", "b*"}) {
            Glob glob = glob("*" + symbols + end);
            assertThat(glob.matches(text)).isFalse();
            assertThat(glob.matches(text + "b")).isTrue();
        }
    }

    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @Tag("nightly")
    void longCharacterClassIsNotRescannedAtEveryInputPosition() {
        String text = "a".repeat(32 << 20);
        assertThat(glob("*[" + "b".repeat(500) + "]*").matches(text)).isFalse();
    }

    /** The texts repeat one letter, so that many patterns exceed the limit of backtracking. */
    @Test
    void randomPatternsAgreeWithReferenceMatcher() {
        Random random = new Random(SEED);
        String[] symbols = {"a", "?", "\\a", "[a-b]", "[^*]", "[\u00e9a]", "*", "b", "\\*", "[^a]", "\u00e9", "[]"};
        int matched = 0;
        for (int i = 0; i < 1000; i++) {
            StringBuilder text = new StringBuilder();
            for (int left = random.nextInt(400); left > 0; left--) {
                text.append(random.nextInt(60) > 0 ? 'a' : "b*\u00e9".charAt(random.nextInt(3)));
            }
            List<String> pattern = new ArrayList<>(List.of("*"));
            for (int left = random.nextInt(150); left > 0; left--) {
                pattern.add(random.nextInt(40) > 0 ? symbols[random.nextInt(6)] : symbols[6 + random.nextInt(6)]);
            }
            pattern.add(symbols[5 + random.nextInt(2)]);
            boolean expected = matches(pattern, text.toString());
            matched += expected ? 1 : 0;
            assertThat(glob(String.join("", pattern)).matches(text.toString()))
                    .as("seed %d: %s on %s", SEED, pattern, text)
                    .isEqualTo(expected);
        }
        assertThat(matched).isBetween(50, 950);
    }

    /**
     * Reference matcher that uses dynamic programming. {@code ends[n]} is true if the symbols so far match the first n
     * characters.
     */
    private static boolean matches(List<String> symbols, String text) {
        boolean[] ends = new boolean[text.length() + 1];
        ends[0] = true;
        for (String symbol : symbols) {
            Glob single = glob(symbol);
            Map<Character, Boolean> accepted = new HashMap<>();
            boolean star = symbol.equals("*");
            boolean[] next = new boolean[ends.length];
            next[0] = star && ends[0];
            for (int n = 1; n < ends.length; n++) {
                next[n] = star
                        ? ends[n] || next[n - 1]
                        : ends[n - 1]
                                && accepted.computeIfAbsent(text.charAt(n - 1), each -> single.matches("" + each));
            }
            ends = next;
        }
        return ends[text.length()];
    }
}
