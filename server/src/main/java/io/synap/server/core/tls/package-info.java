/**
 * TLS for all ports and for the connections between servers: certificates and CAs are read from PEM files, checked, and
 * replaced while the server runs.
 *
 * <p>Read {@code TlsKeyMaterial} first, then {@code CertificateReloader}.
 */
@NullMarked
package io.synap.server.core.tls;

import org.jspecify.annotations.NullMarked;
