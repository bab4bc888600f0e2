package io.synap.server.core.tls;

import io.synap.client.tls.TlsFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** A TLS client with a certificate, for ports on loopback. Like most clients, it resumes its sessions. Thread-safe. */
public final class TlsProbe {
    private static final int READ_MILLIS_MAX = 60_000;

    private final SSLContext context;

    /** Reads the CA file, and the files {@code name.crt} and {@code name.key} of the issuer. */
    public TlsProbe(Path authorities, TestCertificateAuthority issuer, String name) throws IOException {
        TlsFiles.Identity identity = new TlsFiles.Identity(issuer.file(name + ".crt"), issuer.file(name + ".key"));
        context = new TlsFiles(Optional.of(authorities), Optional.of(identity)).context();
    }

    public SSLContext context() {
        return context;
    }

    /** Connects with TLS 1.3, which reports a refused client certificate only at the first read. */
    public SSLSocket connect(int port) throws IOException {
        return connect(port, "TLSv1.3");
    }

    private SSLSocket connect(int port, String version) throws IOException {
        Socket plain = new Socket(InetAddress.getLoopbackAddress(), port);
        try {
            SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(plain, "127.0.0.1", port, true);
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setProtocols(new String[] {version});
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            socket.setSoTimeout(READ_MILLIS_MAX);
            socket.startHandshake();
            return socket;
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }

    /** The serial number of the port's certificate; empty if the handshake fails. It uses TLS 1.2, which fails at once. */
    public Optional<BigInteger> serial(int port) {
        try (SSLSocket socket = connect(port, "TLSv1.2")) {
            return Optional.of(((X509Certificate) socket.getSession().getPeerCertificates()[0]).getSerialNumber());
        } catch (ConnectException | SocketTimeoutException e) {
            throw new UncheckedIOException(e);
        } catch (IOException e) { // The server sends an alert, or resets the connection.
            return Optional.empty();
        }
    }

    public boolean isAdmitted(int port) {
        return serial(port).isPresent();
    }
}
