package io.synap.server.transport.http.header;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the header {@code Forwarded} (RFC 7239). Stateless. */
final class ForwardedHeader {
    /**
     * Matches one {@code name=value} pair. Group 1 is the name, 2 an unquoted value, 3 a quoted value, and 4 the
     * separator: a semicolon before another pair, a comma before another element, or empty at the end. The repeated
     * group is possessive, because it would otherwise use stack for each character.
     */
    private static final Pattern PAIR = Pattern.compile("\\s*([!#$%&'*+.^_`|~0-9A-Za-z-]+)="
            + "(?:([!#$%&'*+.^_`|~0-9A-Za-z-]+)|\"((?:[^\"\\\\]|\\\\.)*+)\")\\s*([;,]|$)");

    private ForwardedHeader() {}

    /**
     * One element for each proxy, the nearest one last. The names of the parameters are in lower case.
     *
     * @throws SynapException MALFORMED
     */
    static List<Map<String, String>> parse(String value) {
        List<Map<String, String>> elements = new ArrayList<>();
        Map<String, String> element = new HashMap<>();
        Matcher pair = PAIR.matcher(value);
        int at = 0;
        boolean more = true;
        while (more) {
            if (!pair.region(at, value.length()).lookingAt()) {
                throw malformed();
            }
            String text = pair.group(2) == null ? pair.group(3).replaceAll("\\\\(.)", "$1") : pair.group(2);
            if (element.put(pair.group(1).toLowerCase(Locale.ROOT), text) != null) {
                throw malformed();
            }
            if (!pair.group(4).equals(";")) {
                elements.add(element);
                element = new HashMap<>();
            }
            more = !pair.group(4).isEmpty();
            at = pair.end();
        }
        return elements;
    }

    private static SynapException malformed() {
        return new SynapException(ErrorCode.MALFORMED, "the header Forwarded is malformed");
    }
}
