package io.synap.client.websocket;

import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Locale;
import java.util.regex.Pattern;

/** A client's opening handshake (RFC 6455, section 4.1). Stateless. */
final class WebSocketClientHandshake {
    static final String SUBPROTOCOL = "synap.v1.proto";
    private static final String GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    private static final int KEY_BYTES = 16;
    private static final int HEAD_BYTES_MAX = 16 * 1024;

    /** A proxy can send such responses before the final one (RFC 9110, section 15.2). */
    private static final Pattern INTERIM = Pattern.compile("HTTP/1\\.\\d 1(?!01)\\d\\d");

    private WebSocketClientHandshake() {}

    /**
     * Sends the request and checks the response.
     *
     * @param authorization the value of the header Authorization; empty for none
     * @throws LoginRefusedException if the server does not accept it
     * @throws ProtocolException if the response is not a WebSocket with Synap's subprotocol
     */
    static void perform(
            URI endpoint, String authorization, OutputStream out, WebSocketFrameInput in, SecureRandom random)
            throws IOException {
        byte[] bytes = new byte[KEY_BYTES];
        random.nextBytes(bytes);
        String key = Base64.getEncoder().encodeToString(bytes);
        String request =
                "GET " + endpoint.getRawPath() + "?leader_lost=reply HTTP/1.1\r\nHost: " + endpoint.getRawAuthority()
                        + "\r\n"
                        + "Upgrade: websocket\r\n"
                        + "Connection: Upgrade\r\n"
                        + "Sec-WebSocket-Version: 13\r\n"
                        + "Sec-WebSocket-Key: "
                        + key + "\r\nSec-WebSocket-Protocol: " + SUBPROTOCOL
                        + (authorization.isEmpty() ? "" : "\r\nAuthorization: " + authorization) + "\r\n\r\n";
        out.write(request.getBytes(StandardCharsets.UTF_8));
        String head = in.readHttpHead(HEAD_BYTES_MAX);
        while (INTERIM.matcher(head).lookingAt()) {
            head = in.readHttpHead(HEAD_BYTES_MAX);
        }
        check(head, expectedAcceptKey(key));
    }

    private static void check(String head, String accept) throws ProtocolException {
        String[] lines = head.split("\r\n", -1);
        String[] status = lines[0].split(" ", 3);
        if (status.length < 2 || !status[0].startsWith("HTTP/1.")) {
            throw new ProtocolException("the server does not speak HTTP");
        }
        if (!status[1].equals("101")) {
            String reasonPhrase = status.length > 2 ? " " + status[2] : "";
            if (status[1].equals("401")) {
                throw new LoginRefusedException();
            }
            String hint = status[1].equals("403")
                    ? "; check that http.server_names of the server has the name in the endpoint"
                    : "";
            throw new ProtocolException("the server answered " + status[1] + reasonPhrase + hint);
        }
        if (!header(lines, "upgrade").equalsIgnoreCase("websocket")
                || !header(lines, "sec-websocket-accept").equals(accept)) {
            throw new ProtocolException("the server did not accept the WebSocket");
        }
        String subprotocol = header(lines, "sec-websocket-protocol");
        if (!subprotocol.equals(SUBPROTOCOL)) {
            throw new ProtocolException("the server uses "
                    + (subprotocol.isEmpty() ? "no subprotocol" : "'" + subprotocol + "'") + ", not " + SUBPROTOCOL);
        }
        if (!header(lines, "sec-websocket-extensions").isEmpty()) {
            throw new ProtocolException("the server uses an extension that the client did not request");
        }
    }

    /** The value of the first header with this name; empty if there is none. */
    private static String header(String[] lines, String name) {
        for (String line : lines) {
            int colon = line.indexOf(':');
            if (colon > 0
                    && line.substring(0, colon).strip().toLowerCase(Locale.ROOT).equals(name)) {
                return line.substring(colon + 1).strip();
            }
        }
        return "";
    }

    static String expectedAcceptKey(String key) {
        try {
            MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
            return Base64.getEncoder().encodeToString(sha1.digest((key + GUID).getBytes(StandardCharsets.US_ASCII)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
