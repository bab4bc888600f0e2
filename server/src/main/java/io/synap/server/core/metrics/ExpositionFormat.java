package io.synap.server.core.metrics;

import java.util.Locale;

/** The text formats in which scrapers can read metrics. */
public enum ExpositionFormat {
    /** The text format of Prometheus, which every client understands. */
    PROMETHEUS("text/plain", "0.0.4"),
    OPEN_METRICS("application/openmetrics-text", "1.0.0");

    private final String mediaType;
    private final String version;

    ExpositionFormat(String mediaType, String version) {
        this.mediaType = mediaType;
        this.version = version;
    }

    public String contentType() {
        return mediaType + "; version=" + version + "; charset=utf-8";
    }

    /** The format that an Accept header prefers. OpenMetrics is only sent to clients that name it. */
    public static ExpositionFormat preferred(String accept) {
        double open = weight(accept, OPEN_METRICS);
        return open > 0 && open >= weight(accept, PROMETHEUS) ? OPEN_METRICS : PROMETHEUS;
    }

    /** The greatest weight of the format in an Accept header (RFC 9110, section 12.4.2); 0 if it is not named. */
    private static double weight(String accept, ExpositionFormat format) {
        double greatest = 0;
        for (String range : accept.toLowerCase(Locale.ROOT).split(",", -1)) {
            String[] parts = range.split(";", -1);
            if (parts[0].strip().equals(format.mediaType)) {
                greatest = Math.max(greatest, weight(parts));
            }
        }
        return greatest;
    }

    private static double weight(String[] parameters) {
        for (String parameter : parameters) {
            String text = parameter.strip();
            if (text.startsWith("q=")) {
                try {
                    return Double.parseDouble(text.substring(2));
                } catch (NumberFormatException e) {
                    return 1;
                }
            }
        }
        return 1;
    }
}
