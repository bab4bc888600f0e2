package io.synap.logs.analysis.signal;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LoggedExceptionTest {
    private static String read(String body, Map<String, String> fields) {
        LoggedException found = LoggedException.extractOrNull(new ParsedLogEntry(
                body,
                body.lines().findFirst().orElse(""),
                0,
                LogEntryLevel.ERROR,
                "",
                "",
                "",
                "",
                fields,
                "header",
                1,
                false));
        return found == null ? "none" : found.type() + " | " + found.message() + " | " + found.origin();
    }

    @Test
    void javaStackTraceYieldsRootCauseAndFirstApplicationFrame() {
        assertThat(read("""
            failed
            java.lang.RuntimeException: wrapped
            \tat shop.Web.handle(Web.java:3)
            Caused by: java.io.IOException: No space left on device
            \tat java.base/java.io.FileOutputStream.write(Native Method)
            \tat shop.Cart.save(Cart.java:12)
            \tat shop.Web.handle(Web.java:2)\
            """, Map.of()))
                .isEqualTo("java.io.IOException | No space left on device | shop.Cart.save(Cart.java)");
    }

    @Test
    void pythonTracebackYieldsLastNonLibraryFrame() {
        assertThat(read("""
            failed
            Traceback (most recent call last):
              File "/srv/web.py", line 3, in handle
                except KeyError: pass
              File "/srv/release-7/cart.py", line 12, in save
                cursor.execute(query)
              File "/usr/lib/python3/dist-packages/db.py", line 9, in execute
            psycopg2.errors.DiskFull: could not extend file\
            """, Map.of()))
                .isEqualTo("psycopg2.errors.DiskFull |" + " could not extend file" + " | cart.py in save");
    }

    @Test
    void parsesLowerCaseExceptionTypeFromStackAttribute() {
        assertThat(read("failed", Map.of("stack", "error: no such column\n    at pay (/srv/cart.js:12:3)")))
                .isEqualTo("error | no such column | pay (cart.js)");
    }

    @Test
    void stackTraceInQuotedValueIsUnescaped() {
        assertThat(read(
                        "exception=\"Traceback:\n  File \\\"cart.py\\\", line 1, in pay\nPoolError: exhausted\"",
                        Map.of()))
                .isEqualTo("PoolError | exhausted | cart.py in pay");
    }

    @Test
    void parsesRubyAndPhpExceptionTypeFromFirstLine() {
        assertThat(read("/srv/cart.rb:12:in `save': no such key (KeyError)", Map.of()))
                .isEqualTo("KeyError | no such key | cart.rb:in `save'");
        assertThat(read("Uncaught PDOException: gone\nStack trace:\n#0 /srv/cart.php(12): PDO->query('x')", Map.of()))
                .isEqualTo("PDOException | gone | cart.php");
    }

    @Test
    void exceptionIsExtractedFromStructuredLogFields() {
        assertThat(read("failed", Map.of("err.stack", "TypeError: no total\n    at pay (/srv/cart.js:12:3)")))
                .isEqualTo("TypeError | no total | pay (cart.js)");
        assertThat(read("failed", Map.of("exception.type", "Timeout", "exception.message", "after 3 s")))
                .isEqualTo("Timeout | after 3 s | ");
        assertThat(read("failed", Map.of("err", "connection refused"))).isEqualTo(" | connection refused | ");
        assertThat(read("Exception on /cart", Map.of("err", "<nil>"))).isEqualTo("none");
    }
}
