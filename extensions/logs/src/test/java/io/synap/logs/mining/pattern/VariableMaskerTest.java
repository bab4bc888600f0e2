package io.synap.logs.mining.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VariableMaskerTest {
    private final VariableMasker masker = new VariableMasker();

    private String masked(String message) {
        return String.join("", masker.mask(message, 0).tokenTexts());
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " => ", quoteCharacter = '§', textBlock = """
        took 12 ms, read 3.5 KB => took <*>, read <*>
        waited 3e ms => waited <*>
        job 7f3a9c01 of order-17 failed. => job <*> of <*> failed.
        peer 10.0.0.1:6379 is db.example.org => peer <*> is <*>
        link aa:bb:0c:dd:ee:ff on eth0 => link <*> on eth<*>
        route fe80::1:aa:ff added => route <*> added
        since Fri Jun 17 07:07:00 UTC 2005 idle => since <*> idle
        you may continue => you may continue
        open /var/a b and C:\\temp\\x: denied => open <*> b and <*>: denied
        fetch https://example.org/a?b=c, again => fetch <*>, again
        can't find 'two words' in "x" => can't find '<*>' in "<*>"
        "GET / HTTP/1.1" 200 5 "-" "curl" 0.12 => "GET /" 2xx <*> <*>
        sent "GET /a/1 HTTP/1.1" 200 => sent "GET /a/<*>" 2xx
        sent "GET /a/1 HTTP/1.1" again => sent "GET <*>" again
        [a] I0301 10:00:00.1 7 a.go:7] "Pod is ready" pod="b" => "Pod is ready" pod="<*>"
        members [a, b, c] were [] in init() => members [<*>] were [<*>] in init()
        ids 1, 2, 3, 4 removed => ids <*> removed
        got k=1; k=2; k=3; done => got k=<*>; done
        state=open size=Box{w 3} => state=open size=<*>
        sent 1190 bytes (1.16 KB) in <1 sec => sent <*> in <*>
        caught java.io.IOException again => caught java.io.IOException again
        handling app.action.SCREEN_ON => handling app.action.SCREEN_ON
        io.threads.max: 4 => io.threads.max: <*>
        Größe 12 überschritten => Größe <*> überschritten
        cafe\u0301-7 is open => <*> is open
        用户42登录 => 用户<*>登录
        """)
    void numbersIdsAndAddressesAreMasked(String message, String template) {
        assertThat(masked(message)).isEqualTo(template);
    }

    @Test
    void longMessageIsTruncatedAtTokenOrCharacterLimit() {
        String start = "a b ".repeat(LogMessageTokens.COUNT_MAX / 2);
        assertThat(masked(start + "more")).isEqualTo(start.strip());
        assertThat(masked("large " + "1".repeat(VariableMasker.CHARS_MAX) + " more"))
                .isEqualTo("large <*>");
    }

    @Test
    void maskingRandomLogMessagesNeverOutputsControlCharacters() {
        long seed = Long.getLong("synap.seed", 1);
        Random random = new Random(seed);
        String[] parts =
                "a|Ab|1|.|..|/|:|=|(|)|[|]|{|<|\"|'|,| |\n|\0|\\|-|?|é|用|Jan|ms| HTTP/|://|GET /| 200 |10:00:00 |INFO |%AB-1-C"
                        .split("\\|", -1);
        for (int i = 0; i < 20_000; i++) {
            StringBuilder message = new StringBuilder();
            random.ints(random.nextInt(150), 0, parts.length).forEach(part -> message.append(parts[part]));
            assertThat(masked(message.toString()).chars().noneMatch(Character::isISOControl))
                    .as("seed %d: %s", seed, message)
                    .isTrue();
        }
    }
}
