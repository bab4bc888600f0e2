package io.synap.logs.export.share;

import io.synap.extension.text.Sha256;
import io.synap.protocol.error.ErrorCode;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** The form and the error pages of a share link. They have no script, and say nothing about the project. Stateless. */
public final class ShareLinkPages {
    private static final String STYLE = """
        :root{color-scheme:light dark}\
        body{font:16px/1.5 system-ui,sans-serif;max-width:30rem;margin:15vh auto 0;padding:0 1rem}\
        h1{font-size:1.4rem}label,input{display:block}input,button{font:inherit;padding:.5rem 1rem}\
        input{box-sizing:border-box;width:100%;margin:.25rem 0 1rem}\
        [role=alert]{color:light-dark(#b3261e,#ffb4ab)}small{display:block;margin-top:2rem}\
        """;

    /** The Content-Security-Policy of these pages. */
    public static final String POLICY = "default-src 'none'; style-src " + Sha256.cspSource(STYLE)
            + "; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private ShareLinkPages() {}

    /** Renders the error page for a failed link request. */
    public static String error(ErrorCode code, String detail) {
        String title = code == ErrorCode.SHARE_NOT_FOUND
                ? "This link does not work"
                : code == ErrorCode.SHARE_ENDED ? "This link has ended" : "The report cannot be shown";
        String text = code == ErrorCode.READ_ONLY
                ? "this server is a replica; try again later, or ask the person who sent the link"
                : detail;
        return page(title, "<p>" + toHtmlSentences(text) + "</p>");
    }

    /** @param problem the error message for the submitted password; empty if there is none */
    static String form(ShareLink link, String problem) {
        long remainingViews = link.maxViews() - link.views();
        String views = link.maxViews() == 0
                ? ""
                : remainingViews == 1
                        ? " It shows the report one more time."
                        : " It shows the report " + remainingViews + " more times.";
        String alert = problem.isEmpty() ? "" : "<p role=\"alert\">" + toHtmlSentences(problem) + "</p>";
        String field = link.hasPassword()
                ? "<label>Password<input type=\"password\" name=\"password\" autocomplete=\"off\" required"
                        + " autofocus></label>"
                : "";
        return page("A shared report", """
            <p>This link works until %s.%s</p>%s
            <form method="post">%s<button>Show the report</button></form>
            <small>From a terminal: <code>curl %s LINK</code></small>\
            """.formatted(
                        formatTime(link.expiresMs()),
                        views,
                        alert,
                        field,
                        link.hasPassword() ? "--data-urlencode password@FILE" : "-X POST"));
    }

    static String formatTime(long millis) {
        return TIME.format(Instant.ofEpochMilli(millis));
    }

    /** Converts an error message to escaped HTML. Each semicolon-separated clause becomes a sentence. */
    private static String toHtmlSentences(String message) {
        StringBuilder text = new StringBuilder();
        for (String part : message.split("; ", -1)) {
            if (!part.isEmpty()) {
                text.append(Character.toUpperCase(part.charAt(0))).append(part.substring(1));
                text.append(part.endsWith(".") ? " " : ". ");
            }
        }
        return text.toString().strip().replace("&", "&amp;").replace("<", "&lt;");
    }

    private static String page(String title, String body) {
        return """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
            <title>%s</title><style>%s</style></head>
            <body><main><h1>%s</h1>
            %s
            </main></body></html>
            """.formatted(title, STYLE, title, body);
    }
}
