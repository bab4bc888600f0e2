package io.synap.logs.export;

import io.synap.extension.text.LowerCaseEnum;

/** An export's file format. */
public enum ExportFormat implements LowerCaseEnum {
    HTML("text/html"),
    JSON("application/json"),
    JSONL("application/x-ndjson"),
    CSV("text/csv");

    private final String mediaType;

    ExportFormat(String mediaType) {
        this.mediaType = mediaType;
    }

    /** Returns the media type without the charset parameter. */
    public String mediaType() {
        return mediaType;
    }

    public String contentType() {
        return mediaType.startsWith("text/") ? mediaType + "; charset=utf-8" : mediaType;
    }
}
