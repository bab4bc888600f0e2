package io.synap.monitoring.replay;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Lenient percent-encoding and decoding that tolerates malformed input. Stateless. */
final class PercentEncoding {
    private static final Pattern STRAY_PERCENT = Pattern.compile("%(?!\\p{XDigit}{2})");
    private static final Pattern ILLEGAL = Pattern.compile("[^\\w.~!$&'()*+,;=:@/?%-]++");

    private PercentEncoding() {}

    static String decode(String text) {
        return decodeForm(text.replace("+", "%2B"));
    }

    static String decodeForm(String text) {
        return URLDecoder.decode(STRAY_PERCENT.matcher(text).replaceAll("%25"), StandardCharsets.UTF_8);
    }

    /** Encodes a form value, except for brackets, so that redaction placeholders stay readable. */
    static String encodeForm(String text) {
        return encode(text).replace("%5B", "[").replace("%5D", "]");
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Encodes only the characters that are illegal in a path or query. */
    static String encodeIllegalChars(String text) {
        return ILLEGAL.matcher(STRAY_PERCENT.matcher(text).replaceAll("%25")).replaceAll(run -> encode(run.group()));
    }
}
