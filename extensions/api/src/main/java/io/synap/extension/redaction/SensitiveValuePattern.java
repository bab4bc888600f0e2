package io.synap.extension.redaction;

import java.net.Inet6Address;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A regex for one kind of sensitive value. Matching takes linear time, because each regex starts at a word boundary and
 * each repetition is bounded or final. Immutable.
 *
 * @param hints the regex runs only if the {@link #prefilterText} contains one of these
 * @param pattern its capture group, if any, is the value to redact
 */
record SensitiveValuePattern(String kind, List<String> hints, Pattern pattern, Predicate<String> validator) {
    private static final int IBAN_CHARS_MIN = 15;

    /** Matches a word boundary, including after a backslash escape or percent escape. */
    private static final String WORD_START = "(?<![A-Za-z0-9](?<!\\\\[nrt]|%[23][0-9A-F]))";

    /** Matches a position that does not continue a word or a number. */
    private static final String STANDALONE_START = "(?<![\\w.+-])";

    /** Captures a quoted or unquoted command-line argument. */
    private static final String ARGUMENT = "(\"[^\"\\n]{1,256}\"|'[^'\\n]{1,256}'|\\S++)";

    private static final String BASE64 = "[A-Za-z0-9+/]";

    /** Requires a group of at least three characters, and either eight groups or {@code ::} and a digit. */
    private static final Pattern IPV6 = Pattern.compile("(?=.*\\d)(?=.*\\w{3}).*::.*|(?=.*\\w{3})(?:\\w++:){7}\\w++");

    /**
     * The known secret formats, in this order: PEM keys, JWTs, vendors' API keys, Telegram bot tokens, Synap API keys,
     * password hashes, chat webhook URLs, HTTP credentials, passwords in URLs and database connection strings, escaped
     * JSON fields, and passwords in SQL and command lines. Minimum lengths are below the real key lengths, because a
     * stored line can be truncated inside a key.
     */
    static final List<SensitiveValuePattern> SECRETS = List.of(
            secret(
                    "private key",
                    "(?s)-----BEGIN [A-Z0-9 ]{0,30}PRIVATE KEY[A-Z ]{0,10}-----"
                            + ".*?(?:-----END [A-Z0-9 ]{0,50}-----|\\z)"),
            // One line of a PEM key that was ingested as a separate record.
            of(
                    RedactionSpan.SECRET,
                    "mii|LONG",
                    "(?m)(?<!\\S)(?:MII" + BASE64 + "{40,}+=*+|" + BASE64 + "{64}(?:" + BASE64 + "{6})?$)",
                    SensitiveValuePattern::hasMixedCaseAndDigit),
            // The shorter last line of a PEM key.
            of(
                    RedactionSpan.SECRET,
                    "=\n",
                    "(?m)^" + BASE64 + "{6,63}+==?$",
                    value -> value.length() % 4 == 0 && hasMixedCaseAndDigit(value)),
            secret("eyj", WORD_START + "eyJ[\\w-]{8,}+(?:\\.[\\w-]*+){0,4}=*+"),
            prefixedKey("AKIA|ASIA", "[A-Z0-9]{12,}+"),
            prefixedKey(
                    "ghp_|gho_|ghu_|ghs_|ghr_|github_pat_|glpat-|glsa_|xoxa-|xoxb-|xoxp-|xoxr-|xapp-|AIza|ya29.|GOCSPX-|sk_live_"
                            + "|rk_live_|sk_test_|whsec_|dop_v1_|shpat_|hvs.|pypi-AgE|dckr_pat_|sk-ant-|sk-proj-|sk-or-",
                    "[\\w-]{10,}+"),
            prefixedKey("sk-|npm_|hf_|gsk_|xai-", "[A-Za-z0-9]{20,}+[\\w-]*+"),
            prefixedKey("SG.", "[\\w-]{16,64}\\.[\\w-]++"),
            secret(":aa", "\\d{8,10}:AA[\\w-]{30,}+"),
            of(
                    RedactionSpan.SECRET,
                    "synap_",
                    WORD_START + "synap_[\\w-]{30,}+",
                    SensitiveValuePattern::hasMixedCaseAndDigit),
            secret("$", "\\$(?:2[aby]|argon2(?:id|i|d)|[156y])\\$[\\w./$=,+]{20,}+"),
            secret("hooks", "(?:hooks\\.slack\\.com/services|discord(?:app)?\\.com/api/webhooks)/([\\w/-]++)"),
            of(
                    RedactionSpan.SECRET,
                    "bearer|basic",
                    WORD_START + "(?i:bearer|basic)(?: |%20)([\\w.~+/-]{8,}+=*+)",
                    value -> !value.matches("[A-Z]?[a-z_-]++[.=]?")),
            secret("@", ":\\\\?/\\\\?/[^\\s/:\"]{0,128}:(?!\\d{1,5}[/\"?,])([^\\s\"]{1,256})@"),
            // A URL password in text that was truncated before the host.
            secret("://", "://[^\\s/:\"\\[]{0,128}:(?!\\d{1,5}(?!\\w)|[<{$%])([^\\s/@\"…]{1,256}+)(?:…|\\z)"),
            of(RedactionSpan.SECRET, "@", "://([\\w-]{20,256})@", value -> value.matches(".*\\d.*")),
            secret("@tcp|@unix", ":([^\\s:]{1,128})@(?:tcp|unix)\\("),
            secret("jdbc:", "jdbc:oracle:\\w{1,8}:\\w{1,64}/([^\\s@]{1,128})@"),
            secret(
                    "%22|&quot;",
                    "(?i:password|token|secret|api_?key)(?:%22%3A(?:%20)?%22|&quot;: ?&quot;)"
                            + "(\\S{1,256}?)(?:%22|&quot;)"),
            secret("identified by|password is", WORD_START + "(?i:identified by|password is:?) " + ARGUMENT),
            secret(" -p", WORD_START + "(?:mysql|mariadb)[^\\n]{0,256}? -p" + ARGUMENT),
            secret(" -p", WORD_START + "(?:sshpass|docker login|mongo)[^\\n]{0,256}? -p ?" + ARGUMENT),
            secret("redis-cli", WORD_START + "redis-cli[^\\n]{0,256}? -a " + ARGUMENT),
            secret("curl", WORD_START + "curl[^\\n]{0,512}? (?:-u ?|--user[ =])[^\\s:]{0,128}:" + ARGUMENT));

    /**
     * The personal data formats. In hints, D stands for a digit and U for a capital letter. The email validator
     * excludes systemd units and file names such as {@code logo@2x.png}; the IPv4 lookarounds exclude version numbers.
     */
    static final List<SensitiveValuePattern> PERSONAL = List.of(
            of(
                    "email",
                    "@|%40",
                    "(?<![\\p{L}\\d_.%+-])[\\p{L}\\d_.%+-]{1,64}(?:@|%40)"
                            + "(?:[\\p{L}\\d-]{1,63}+\\.){1,8}\\p{L}{2,24}(?![\\p{L}\\d])",
                    value -> !value.matches(".*\\.(?:service|socket|slice|timer|mount|png|jpg|js)")),
            of(
                    "ip",
                    "D.D.D|D.DD.D|D.DDD.D",
                    "(?=\\d{1,3}+\\.)" + WORD_START + "(?<!\\d\\.|(?i:version)[ =:]|(?i:version): )"
                            + "(?!(?<=[A-Z][a-z]{1,12}/)[\\d.]{7,15}+(?!:))(?:\\d{1,3}\\.){3}\\d{1,3}"
                            + "(?!\\w|\\.\\d{1,3}\\.\\d|-(?i:generic|snapshot|release|rc|beta|alpha))",
                    SensitiveValuePattern::isIdentifyingIpv4),
            of(
                    "ip",
                    "::|COLONS",
                    "(?<![\\w.])(?:\\p{XDigit}{0,4}+:){2,7}\\p{XDigit}{0,4}+(?!\\w|\\.\\d)",
                    SensitiveValuePattern::isIdentifyingIpv6),
            of(
                    "card",
                    "DDDDDDDD|DDDD DDDD|DDDD-DDDD",
                    "(?=\\d{4})" + STANDALONE_START + "(?:(?:4\\d|5[1-5]|2[2-7]|6[025]|35)\\d\\d(?:[ -]?\\d{4}){3}"
                            + "|3[04678]\\d\\d[ -]?\\d{6}[ -]?\\d{4,5})(?!\\w|[.-]\\d)",
                    SensitiveValuePattern::hasValidLuhnChecksum),
            of(
                    "iban",
                    "UUDD",
                    "[A-Z]{2}\\d\\d(?<!\\w{5})(?: ?[A-Z\\d]{4}){2,7}(?: ?\\d[A-Z\\d]{0,2}|[A-Z]{1,3})?(?!\\w)",
                    SensitiveValuePattern::isIban),
            // The first negative lookahead excludes time zone offsets.
            of(
                    "phone",
                    "+D|DDD-DDDD",
                    "(?=[+(\\d])" + STANDALONE_START
                            + "(?:\\+(?!1[0-4][034][05]\\s|\\d++\\.\\d++(?![\\d.]))[1-9](?:[ .()-]{0,2}\\d){8,14}"
                            + "|(?:\\([2-9]\\d\\d\\) ?|[2-9]\\d\\d-)\\d{3}-\\d{4})(?![\\w:]|[.-]\\d)",
                    _ -> true),
            of(
                    "phone",
                    "phone|mobile|msisdn|tel",
                    "(?i:phone|mobile|msisdn|\\btel)(?:_?(?i:number))?\"? ?[=:] ?\"?"
                            + "(\\+?\\(?\\d(?:[ .()/-]{0,2}\\d){6,14})",
                    _ -> true));

    /** @param hints the prefilter substrings, separated by {@code |} */
    private static SensitiveValuePattern of(String kind, String hints, String regex, Predicate<String> validator) {
        return new SensitiveValuePattern(kind, List.of(hints.split("\\|")), Pattern.compile(regex), validator);
    }

    /** Creates a secret pattern that ignores harmless values such as placeholders. */
    private static SensitiveValuePattern secret(String hints, String regex) {
        return of(RedactionSpan.SECRET, hints, regex, value -> SecretFieldFinder.shouldRedact("", value));
    }

    /** Creates a pattern for API keys that start with one of the {@code |}-separated literal prefixes. */
    private static SensitiveValuePattern prefixedKey(String prefixes, String suffixRegex) {
        return secret(
                prefixes.toLowerCase(Locale.ROOT),
                WORD_START + "(?:" + prefixes.replace(".", "\\.") + ")" + suffixRegex);
    }

    /**
     * Builds the string that hints are matched against: the lower-case text, then a copy with D for each digit and U
     * for each capital. Appends LONG for a run of 64 Base64 characters, and COLONS for 7 colons separated only by hex
     * digits.
     */
    static String prefilterText(String text) {
        char[] charClasses = text.toCharArray();
        int base64RunLength = 0;
        int colons = 0;
        boolean hasLongBase64Run = false;
        boolean hasColons = false;
        for (int i = 0; i < charClasses.length; i++) {
            char character = charClasses[i];
            base64RunLength = Character.isLetterOrDigit(character) || character == '+' || character == '/'
                    ? base64RunLength + 1
                    : 0;
            colons = character == ':' ? colons + 1 : HexFormat.isHexDigit(character) ? colons : 0;
            hasLongBase64Run |= base64RunLength == 64;
            hasColons |= colons == 7;
            charClasses[i] =
                    character >= '0' && character <= '9' ? 'D' : character >= 'A' && character <= 'Z' ? 'U' : character;
        }
        return text.toLowerCase(Locale.ROOT) + "\n" + String.valueOf(charClasses) + (hasLongBase64Run ? "LONG" : "")
                + (hasColons ? "COLONS" : "");
    }

    void collectSpans(String text, String prefilterText, List<RedactionSpan> spans) {
        for (String hint : hints) {
            if (prefilterText.contains(hint)) {
                collectRegexMatches(text, spans);
                return;
            }
        }
    }

    private void collectRegexMatches(String text, List<RedactionSpan> spans) {
        Matcher match = pattern.matcher(text);
        int group = match.groupCount();
        while (match.find()) {
            if (validator.test(match.group(group))) {
                spans.add(new RedactionSpan(match.start(group), match.end(group), kind));
            }
        }
    }

    private static boolean hasMixedCaseAndDigit(String value) {
        return value.chars().anyMatch(Character::isUpperCase)
                && value.chars().anyMatch(Character::isLowerCase)
                && value.chars().anyMatch(Character::isDigit);
    }

    /** Excludes loopback, unspecified and netmask addresses, which identify nobody and help with debugging. */
    private static boolean isIdentifyingIpv4(String value) {
        return Stream.of("0.", "127.", "255.").noneMatch(value::startsWith)
                && Stream.of(value.split("\\.")).allMatch(part -> Integer.parseInt(part) <= 255);
    }

    private static boolean isIdentifyingIpv6(String value) {
        // Exclude timestamps, MAC addresses and C++ names, which use the same characters.
        if (!IPV6.matcher(value).matches()) {
            return false;
        }
        try {
            return !Inet6Address.ofLiteral(value).isLoopbackAddress();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Validates the Luhn checksum. */
    private static boolean hasValidLuhnChecksum(String value) {
        String digits = value.replaceAll("\\D", "");
        int sum = 0;
        for (int i = 0; i < digits.length(); i++) {
            int digit = (digits.charAt(digits.length() - 1 - i) - '0') * (1 + i % 2);
            sum += digit / 10 + digit % 10;
        }
        return sum % 10 == 0;
    }

    /**
     * Validates the ISO 13616 mod-97 checksum. Retries without the last group, because the regex may include a
     * following word.
     */
    private static boolean isIban(String value) {
        String plain = value.replace(" ", "");
        int remainder = 0;
        for (char character : (plain.substring(4) + plain.substring(0, 4)).toCharArray()) {
            remainder = (remainder * (character > '9' ? 100 : 10) + Character.digit(character, 36)) % 97;
        }
        return plain.length() >= IBAN_CHARS_MIN
                && (remainder == 1 || (value.contains(" ") && isIban(value.substring(0, value.lastIndexOf(' ')))));
    }
}
