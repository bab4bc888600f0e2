package io.synap.bench.broker;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Sends sequential transactions to Synap over HTTP, with a plain socket. Confined to one thread. */
final class SynapTransactionConnection implements TransactionBenchClient.Connection {
    private static final String CONTENT_LENGTH = "content-length:";

    private final LoadRequestEncoder requests = new LoadRequestEncoder();
    private final BufferedConnection connection;

    SynapTransactionConnection(int port) throws IOException {
        connection = new BufferedConnection(port);
    }

    @Override
    public void setAllIfFirstIsAbsent(long firstKey, int count) throws IOException {
        StringBuilder body = new StringBuilder(
                        "{\"commands\":[{\"command\":\"transaction.require\",\"payload\":{\"key\":\"")
                .append(keyName(firstKey))
                .append("\",\"absent\":true}}");
        for (long key = firstKey; key < firstKey + count; key++) {
            body.append(",{\"command\":\"kv.set\",\"payload\":{\"key\":\"")
                    .append(keyName(key))
                    .append("\",\"value\":\"")
                    .append(requests.valueOf(key))
                    .append("\"}}");
        }
        String reply = post("/api/v1/transactions", body.append("]}").toString());
        if (!reply.startsWith("{\"success\":true")) {
            throw new MeasurementException("a transaction has failed: " + reply);
        }
    }

    /** Avoids {@link LoadRequestEncoder#keyName}, whose formatting would take CPU time from the servers. */
    private String keyName(long key) {
        return new String(requests.keyBytes(key), StandardCharsets.US_ASCII);
    }

    @Override
    public long size() throws IOException {
        String reply = post("/api/v1/command", "{\"command\":\"kv.dbsize\"}");
        return new JsonMapper().readTree(reply).requiredAt("/payload/size").asLong();
    }

    /** Returns the body of the response. */
    private String post(String path, String body) throws IOException {
        connection.send(LoadRequestEncoder.httpRequest("POST", path, "application/json", body));
        int length = -1;
        for (String line = connection.readLine(); !line.isEmpty(); line = connection.readLine()) {
            if (line.regionMatches(/* ignoreCase= */ true, 0, CONTENT_LENGTH, 0, CONTENT_LENGTH.length())) {
                length =
                        Integer.parseInt(line.substring(CONTENT_LENGTH.length()).strip());
            }
        }
        int start = connection.take(length);
        return new String(connection.bytes(), start, length, StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
