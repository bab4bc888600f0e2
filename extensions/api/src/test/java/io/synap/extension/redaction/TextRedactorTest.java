package io.synap.extension.redaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.text.SnakeCaseJson;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class TextRedactorTest {

    /**
     * Input lines. Guillemets enclose the text that must be redacted; its kind follows a {@code |} and defaults to
     * "secret".
     */
    private static final String CASES = """
        login password=«hunter2» user=bob
        DB_PASSWORD=«p&ss;w0rd,x» started
        dbPassword: «letmein»
        spring.datasource.password = «123456»
        {"apiKey":"«a b\\"c»","n":1}
        {"api_key":«12345678»,"n":1}
        body="{\\"token\\":\\"«abc def»\\",\\"n\\":1}"
        {'client_secret': '«abc»', 'n': 1}
        {"credentials": «{"user": "a", "word": "b}c"}», "n": 1}
        {"name": "DB_PASSWORD", "value": "«hunter2»"}
        :password => "«hunter2»"
        user[password]=«hunter2»&next=1
        <password>«a b»</password>
        password="«never closed»
        Authorization: «Digest username="a", response="b"»
        curl -H 'Cookie: «a=1; b=2»' http://shop.test
        GET /a?access_token=«abc»&page=2 HTTP/1.1
        GET /a?key=«abc»&page=2 HTTP/1.1
        GET /a?next=/b%3Fpassword%3D«abc» HTTP/1.1
        GET /a?X-Amz-Signature=«0a1b»&page=2
        GET /a#access_token=«abc»
        GET /a?q=%7B%22password%22%3A%22«abc»%22%7D
        {"url":"amqp:\\/\\/app:«abc»@mq"}
        "first\\n«AKIA~IOSFODNN7EXAMPLE»\\n«203.0.113.7|ip»"
        STRIPE_KEY=«abc» partition_key=7
        [('password', '«abc»'), ('user', 'bob')]
        Authorization=«Token abc» sent
        the password is «hunter2» but your password is incorrect.
        Server=db;Pwd=«abc»;Database=shop
        postgres://app:«p@ss/w0rd»@db:5432/shop
        redis://:«abc»@cache:6379 is down, ask «ops@example.com|email»
        cut at amqp://app:«half-a-passw»
        was "amqp://app:«half-a-passw»…" once
        «mVx0Qk9aZw==»
        «MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7»
        «mVx0Qk9aZwmVx0Qk9aZwmVx0Qk9aZwmVx0Qk9aZwmVx0Qk9aZwmVx0Qk9aZw+/ab»
        GET /a?next=b%3Dtoken%3D«abc»
        https://«0123456789abcdef0123»@git.test/a.git
        app:«abc»@tcp(db:3306)/shop
        run --password «abc» --verbose
        mysql -u root -p«abc» shop
        redis-cli -h cache -a «abc» ping
        curl -s -u bob:«abc» http://shop.test
        CREATE USER bob WITH PASSWORD '«a b»';
        sent Bearer «abc123def456» twice
        got «eyJhbGciOiJub25lIn0.eyJzdWIiOiIxIn0.c2ln» back
        key «AKIA~IOSFODNN7EXAMPLE» is old
        key «ghp_~0123456789abcdefghijABCDEFGHIJ012345» is old
        key «sk-ant-~api03-0123456789abc» is old
        key «-----BEGIN RSA ~PRIVATE KEY-----\\nMIIE\\n-----END RSA PRIVATE KEY-----» read
        key «-----BEGIN ~PRIVATE KEY----- MIIEvQ and the line was cut»
        token=«s3cr3t-x» was refused: «s3cr3t-x».
        mail to <«jörg.o+tag@mail.example.org|email»> bounced
        GET /u?to=«bob%40example.com|email»
        from «203.0.113.7|ip»:5000 and db/«203.0.113.7|ip»:80.
        from [«2001:db8::7|ip»]:443
        paid with «4111 1111 1111 1111|card».
        from «2001:db8:0:1:2:3:4:a|ip»
        paid with «4111-1111-1111-1111|card»
        paid with «378282246310005|card»
        pay to «DE89 3704 0044 0532 0130 00|iban» EUR
        pay to «BE68 5390 0754 7034|iban» EUR
        call «+49 30 1234567|phone» today
        call «(415) 555-0132|phone» today
        phone=«0301234567|phone»
        2026-01-31T12:00:00.123+01:00 12:00:00 +1000 2026-01-31 1769860800000 1769860800000123456
        version 1.2.3.4 Chrome/120.0.0.0 v10.1.2.3 5.15.0.91-generic
        550e8400-e29b-41d4-a716-446655440000 blk_-4111111111111111 order 4111111111111112 0x14ed93111f20005
        listening on 0.0.0.0:80, 127.0.0.1 and [::1]:80, 00:11:22:33:44:55 std::bad_cast
        Failed password for root; check pass; bypass=on passed=3 PWD=/srv user@1000.service
        max_tokens=100 token_type=bearer password_file=/etc/a invalid token: expired password=<*> secret=null
        org.shop.token.Store: opened, InvalidTokenException: late, Basic authentication
        see http://shop.test:8080
        see http://[::1]
        http://shop.test:8080/a@b task-0123456789abcdefghijk synap_http_request_duration_seconds_bucket
        """;

    private static TextRedactor redaction() {
        return new TextRedactor(RedactionSettings.DEFAULT);
    }

    @Test
    void redactsExactlyTheExpectedSpansAndIsIdempotent() {
        SoftAssertions all = new SoftAssertions();
        // The tilde keeps scanners of repositories from taking the examples for keys.
        CASES.replace("~", "").lines().forEach(line -> {
            String expected = line.replaceAll("«[^»]*\\|(\\w+)»", "[$1-1]").replaceAll("«[^»]*»", "[secret-1]");
            all.assertThat(redaction().apply(line.replaceAll("«|(\\|\\w+)?»", "")))
                    .isEqualTo(expected);
            all.assertThat(redaction().apply(expected)).isEqualTo(expected);
        });
        all.assertAll();
    }

    @Test
    void sameIpOrSecretGetsTheSamePlaceholderAcrossRedactedTexts() {
        TextRedactor redaction = redaction();
        assertThat(redaction.apply("10.0.0.1 to 10.0.0.2 token=t0ps3cret"))
                .isEqualTo("[ip-1] to [ip-2] token=[secret-1]");
        assertThat(redaction.apply("10.0.0.2 refused 't0ps3cret'")).isEqualTo("[ip-2] refused '[secret-1]'");
        assertThat(redaction.counts()).isEqualTo(Map.of("ip", 2, "secret", 1));
    }

    @Test
    void zeroWidthCharactersAndAnsiCodesDoNotBypassRedaction() {
        assertThat(redaction().apply("pass\u200bword=a \u001b[36mtoken\u001b[0m=b\u202e" + Character.toString(0xE0041)))
                .isEqualTo("password=[secret-1] token=[secret-2]");
    }

    @Test
    void redactsSecretOnTheLineAfterItsKey() {
        assertThat(redaction().apply("\"token\":\n  \"a\"\npassword: |\n  b\nuser: c"))
                .isEqualTo("\"token\":\n  \"[secret-1]\"\npassword: [secret-2]\nuser: c");
    }

    @Test
    void redactionPreservesJsonStructure() throws IOException {
        String given = """
            {"a": [{"db_password": 1234, "cookie": {"x": "y"}}], "tokens": 12, "10.0.0.1": "token=b"}\
            """;
        assertThat(redaction().apply(SnakeCaseJson.MAPPER.readTree(given))).hasToString("""
            {"a":[{"db_password":"[secret-1]","cookie":"[secret-2]"}],"tokens":12,"[ip-1]":"token=[secret-3]"}\
            """);
    }

    @Test
    void secretFoundInOneJsonFieldIsAlsoRedactedInTheFieldsBeforeIt() throws IOException {
        String given = "{\"template\": \"key kQzVxWy is old\", \"api_key\": \"kQzVxWy\"}";
        assertThat(redaction().apply(SnakeCaseJson.MAPPER.readTree(given)).toString())
                .doesNotContain("kQzVxWy");
    }

    @Test
    void settingsCanDisablePiiRedactionAndAddCustomPatterns() {
        TextRedactor redaction =
                new TextRedactor(TextRedactor.settings(false, Map.of("customer", "C-\\d+", "pin", "PIN (\\d+)")));
        assertThat(redaction.apply("C-17 at 10.0.0.1 PIN 1234 token=a"))
                .isEqualTo("[customer-1] at 10.0.0.1 PIN [pin-1] token=[secret-1]");
    }

    /** A quadratic-time scan would take minutes on any of these inputs. */
    @Test
    @Timeout(120)
    void longRepetitiveInputIsRedactedWithinTimeout() {
        int chars = Integer.getInteger("synap.chars", 10_000);
        for (String piece : List.of(
                "a",
                "1.",
                "a:",
                "a@",
                "://a:",
                "token=",
                "token=[",
                "token=\\",
                "curl ",
                "eyJ-",
                "+1 ",
                "a.",
                "4111 ")) {
            String text = piece.repeat(chars / piece.length());
            assertThat(redaction().apply(text + "\n bob@example.com")).as(piece).doesNotContain("bob");
        }
    }
}
