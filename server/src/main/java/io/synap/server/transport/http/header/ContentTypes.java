package io.synap.server.transport.http.header;

import java.util.Locale;

/** Parses media types, as far as the server needs it. Thread-safe. */
public final class ContentTypes {
    private static final String BYTES = "application/octet-stream";
    private static final String EVENTS = "text/event-stream";
    private static final String JSON = "application/json";

    private ContentTypes() {}

    public static boolean isJson(String type) {
        String baseType = baseType(type);
        return baseType.equals(JSON) || baseType.endsWith("+json");
    }

    /**
     * Returns whether a JSON-only route accepts this content type. Client defaults are accepted: curl sends the form
     * type, and fetch sends text/plain.
     */
    public static boolean mayBeJson(String type) {
        return isJson(type)
                || switch (baseType(type)) {
                    case "text/plain", "application/x-www-form-urlencoded", BYTES -> true;
                    default -> false;
                };
    }

    /** Whether the type names a charset that JSON must not have: any but UTF-8 and its subset ASCII. */
    public static boolean hasUnsupportedCharset(String type) {
        int index = type.toLowerCase(Locale.ROOT).indexOf("charset=");
        if (index < 0) {
            return false;
        }
        String rest = type.substring(index + "charset=".length());
        int end = rest.indexOf(';');
        String charset =
                (end < 0 ? rest : rest.substring(0, end)).replace('"', ' ').strip();
        return !charset.equalsIgnoreCase("utf-8") && !charset.equalsIgnoreCase("us-ascii");
    }

    /**
     * Whether an Accept header prefers plain bytes over JSON: by weight (RFC 9110, section 12.4.2), then by order. A
     * client that accepts any type gets JSON.
     */
    public static boolean prefersBytes(String accept) {
        return prefers(accept, BYTES);
    }

    /** Whether an Accept header prefers events over JSON, in the same way. */
    public static boolean prefersEvents(String accept) {
        return prefers(accept, EVENTS);
    }

    private static boolean prefers(String accept, String mediaType) {
        if (!accept.toLowerCase(Locale.ROOT).contains(mediaType)) {
            return false;
        }
        double best = 0;
        boolean preferred = false;
        for (String range : accept.split(",", -1)) {
            String type = baseType(range);
            double weight = type.equals(mediaType) || type.equals(JSON) ? weight(range) : 0;
            if (weight > best) {
                best = weight;
                preferred = type.equals(mediaType);
            }
        }
        return preferred;
    }

    /** The weight of a media range; 1 if it is invalid. */
    private static double weight(String range) {
        for (String parameter : range.split(";", -1)) {
            String text = parameter.strip();
            if (text.startsWith("q=") || text.startsWith("Q=")) {
                try {
                    return Double.parseDouble(text.substring(2));
                } catch (NumberFormatException e) {
                    return 1;
                }
            }
        }
        return 1;
    }

    private static String baseType(String type) {
        int end = type.indexOf(';');
        return (end < 0 ? type : type.substring(0, end)).strip().toLowerCase(Locale.ROOT);
    }
}
