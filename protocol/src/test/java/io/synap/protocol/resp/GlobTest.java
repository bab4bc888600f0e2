package io.synap.protocol.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Long patterns, which are shortened before the first match. */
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
    void aLongPatternMatchesWhatItsShortFormMatches() {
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
    void theLengthOfAClassOrOfARunOfStarsAddsNoWorkToAMatch() {
        Glob glob = glob("*".repeat(1 << 20) + "[" + "x".repeat(1 << 20) + "0-9]");
        for (int i = 0; i < 20_000; i++) {
            assertThat(glob.matches("customer:" + i)).isTrue();
            assertThat(glob.matches(i + ":customer")).isFalse();
        }
    }
}
