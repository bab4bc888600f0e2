package io.synap.middleware;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a servlet response and captures its body. Writes are forwarded without buffering. Used by one thread at a time.
 */
final class CapturingServletResponse extends HttpServletResponseWrapper {
    private interface Step {
        void run() throws IOException;
    }

    private final HttpBodyCapture body;
    private @Nullable Output output;
    private @Nullable Text text;
    /** The status that the client has received; 0 before that. */
    private volatile int sentStatus;

    private volatile boolean clientDisconnected;
    /** Whether the container writes an error page, which bypasses this wrapper. */
    private volatile boolean isErrorPage;

    CapturingServletResponse(HttpServletResponse response, HttpBodyCapture body) {
        super(response);
        this.body = body;
    }

    void onClientDisconnect() {
        clientDisconnected = true;
    }

    /**
     * Ends the body capture, and returns the status to record: 499 if the client disconnected before any status was
     * sent, or 500 if the handler failed without setting an error status.
     */
    int end(boolean failed, boolean isHead) {
        boolean hasBody = !isHead && getStatus() != SC_NO_CONTENT && getStatus() != SC_NOT_MODIFIED;
        body.end(hasBody ? body.bytes() : 0, !failed && !clientDisconnected && !isErrorPage);
        if (clientDisconnected) {
            return sentStatus == 0 ? MonitoredRequest.CLIENT_CLOSED_REQUEST : sentStatus;
        }
        return failed && getStatus() < SC_BAD_REQUEST ? SC_INTERNAL_SERVER_ERROR : getStatus();
    }

    List<Map.Entry<String, String>> headers() {
        List<Map.Entry<String, String>> all = new ArrayList<>();
        for (String name : new LinkedHashSet<>(getHeaderNames())) {
            getHeaders(name).forEach(value -> all.add(Map.entry(name, value)));
        }
        // Tomcat lists Content-Type only after it has sent the headers.
        if (getContentType() != null && getHeader("content-type") == null) {
            all.add(Map.entry("content-type", getContentType()));
        }
        return all;
    }

    private void send(Step step) throws IOException {
        try {
            step.run();
            sentStatus = isCommitted() ? getStatus() : 0;
        } catch (IOException e) {
            onClientDisconnect();
            throw e;
        }
    }

    @Override
    public ServletOutputStream getOutputStream() throws IOException {
        ServletOutputStream delegate = super.getOutputStream();
        if (output == null) {
            output = new Output(delegate);
        }
        return output;
    }

    @Override
    public PrintWriter getWriter() throws IOException {
        PrintWriter delegate = super.getWriter();
        if (text == null) {
            text = new Text(delegate, Charset.forName(getCharacterEncoding()));
        }
        return text;
    }

    @Override
    public void flushBuffer() throws IOException {
        send(super::flushBuffer);
    }

    @Override
    public void sendError(int status) throws IOException {
        super.sendError(status);
        isErrorPage = true;
    }

    @Override
    public void sendError(int status, String message) throws IOException {
        super.sendError(status, message);
        isErrorPage = true;
    }

    @Override
    public void resetBuffer() {
        super.resetBuffer();
        body.clear();
    }

    @Override
    public void reset() {
        super.reset();
        body.clear();
        output = null;
        text = null;
    }

    private final class Output extends ServletOutputStream {
        private final ServletOutputStream delegate;

        Output(ServletOutputStream delegate) {
            this.delegate = delegate;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            send(() -> delegate.write(bytes, offset, length));
            body.add(bytes, offset, length);
        }

        /** Delegates the call, because containers differ in how they encode the string. */
        @Override
        public void print(String value) throws IOException {
            send(() -> delegate.print(value));
            byte[] bytes = String.valueOf(value).getBytes(Charset.forName(getCharacterEncoding()));
            body.add(bytes, 0, bytes.length);
        }

        @Override
        public void flush() throws IOException {
            send(delegate::flush);
        }

        @Override
        public void close() throws IOException {
            send(delegate::close);
        }

        @Override
        public boolean isReady() {
            return delegate.isReady();
        }

        @Override
        public void setWriteListener(WriteListener listener) {
            delegate.setWriteListener(listener);
        }
    }

    /** An unbuffered capturing writer. {@code checkError} delegates to the container's writer. */
    private final class Text extends PrintWriter {
        private final Charset charset;

        Text(PrintWriter delegate, Charset charset) {
            super(delegate);
            this.charset = charset;
        }

        @Override
        public void write(int character) {
            write(String.valueOf((char) character), 0, 1);
        }

        @Override
        public void write(char[] characters, int offset, int length) {
            write(new String(characters, offset, length), 0, length);
        }

        @Override
        public void write(String value, int offset, int length) {
            super.write(value, offset, length);
            byte[] bytes = value.substring(offset, offset + length).getBytes(charset);
            body.add(bytes, 0, bytes.length);
        }

        @Override
        public void println() {
            write(System.lineSeparator());
        }

        @Override
        public void flush() {
            super.flush();
            sentStatus = getStatus();
        }
    }
}
