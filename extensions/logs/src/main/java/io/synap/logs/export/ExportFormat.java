package io.synap.logs.export;

import io.synap.extension.text.LowerCaseEnum;

/** An export's file format. */
public enum ExportFormat implements LowerCaseEnum {
    HTML("text/html"),
    JSON("application/json"),
    JSONL("application/x-ndjson"),
    CSV("text/csv");

    private final String media;

    ExportFormat(String media) {
        this.media = media;
    }

    /** Without its charset, which is UTF-8. */
    public String media() {
        return media;
    }

    public String contentType() {
        return media.startsWith("text/") ? media + "; charset=utf-8" : media;
    }
}
