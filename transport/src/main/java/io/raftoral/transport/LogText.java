package io.raftoral.transport;

import io.netty.handler.codec.DecoderException;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Formats text for logs and exceptions. Turns library errors into actionable messages, and
 * sanitizes remote input.
 */
final class LogText {
  private static final int MAX_CHARS = 500;

  /** The maximum depth to which cause chains are searched. */
  private static final int MAX_DEPTH = 16;

  private static final String ALERT = "received fatal alert: ";

  private LogText() {}

  /** Sanitizes remote text for a log line by truncating it and replacing control characters. */
  static String printable(String text) {
    String truncated = text.length() > MAX_CHARS ? text.substring(0, MAX_CHARS) + "…" : text;
    return truncated
        .codePoints()
        .map(c -> Character.isISOControl(c) ? '?' : c)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  static String address(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress inet
        ? NetUtil.toSocketAddressString(inet)
        : String.valueOf(address);
  }

  /**
   * Whether the failure is not an I/O error, so neither the network nor the remote side caused it.
   */
  static boolean isUnexpected(Throwable failure) {
    return !(unwrap(failure) instanceof IOException);
  }

  /** Whether a connection failed because of TLS, and not because it broke. */
  static boolean isTls(Throwable failure) {
    Throwable cause = unwrap(failure);
    return cause instanceof SSLException
        && !(cause.getCause() instanceof ClosedChannelException)
        && !String.valueOf(cause.getMessage()).contains("Connection closed while");
  }

  /** Whether a certificate is to blame for a failure of TLS, on whichever side. */
  static boolean isCertificate(Throwable failure) {
    Throwable current = failure;
    for (int depth = 0; current != null && depth < MAX_DEPTH; depth++) {
      String message = String.valueOf(current.getMessage()).toLowerCase(Locale.ROOT);
      // TLS alerts can be recognized only by their names in the message, such as
      // certificate_expired, bad_certificate and unknown_ca.
      if (current instanceof CertificateException
          || current instanceof CertPathBuilderException
          || current instanceof CertPathValidatorException
          || message.contains("certificate")
          || message.contains("unknown_ca")) {
        return true;
      }
      current = current.getCause();
    }
    return false;
  }

  /** Unwraps Netty's decoder exception. */
  private static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof DecoderException && cause != null ? cause : failure;
  }

  /** The message of a failure, without the names of classes that tell a user nothing. */
  static String reason(Throwable failure) {
    Throwable cause = unwrap(failure);
    if (isTls(cause)) {
      return printable(tlsReason(cause));
    }
    String message = cause.getMessage();
    return cause instanceof IOException && message != null
        ? printable(message)
        : printable(cause.toString());
  }

  private static String tlsReason(Throwable failure) {
    Throwable current = failure;
    for (int depth = 0; current != null && depth < MAX_DEPTH; depth++) {
      String explanation = explainKnownFailure(current);
      if (explanation != null) {
        return explanation;
      }
      current = current.getCause();
    }
    return "TLS: " + failure.getMessage();
  }

  private static @Nullable String explainKnownFailure(Throwable failure) {
    return switch (failure) {
      case CertificateExpiredException e -> "its certificate has expired (" + e.getMessage() + ")";
      case CertificateNotYetValidException e ->
          "its certificate is not valid yet (" + e.getMessage() + ")";
      case CertPathBuilderException ignored ->
          "its certificate is not signed by a trusted certificate authority";
      case CertPathValidatorException e when e.getCause() == null ->
          "its certificate cannot be trusted: " + e.getMessage();
      default -> explainByMessage(String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT));
    };
  }

  /**
   * Recognizes failures that have no exception type of their own, such as remote TLS alerts (RFC
   * 8446, 6.2).
   */
  private static @Nullable String explainByMessage(String message) {
    int alertAt = message.indexOf(ALERT);
    if (alertAt >= 0) {
      String alert = message.substring(alertAt + ALERT.length());
      return switch (alert) {
        case "certificate_unknown", "unknown_ca", "certificate_expired", "bad_certificate" ->
            "the other side does not accept our certificate: it has expired, or is not signed by a certificate authority"
                + " that it trusts ("
                + alert
                + ")";
        case "certificate_required" ->
            "the other side requires a client certificate (" + alert + ")";
        case "protocol_version" -> "the other side does not speak TLS 1.3";
        default -> "the other side ended the TLS handshake: " + alert;
      };
    }
    if (message.contains("empty client certificate chain")
        || message.contains("empty server certificate chain")) {
      return "it presented no certificate";
    }
    if (message.contains("not an ssl/tls record")) {
      return "it does not speak TLS: is it a node without certificates, or another service?";
    }
    if (message.contains("supported protocol versions")
        || message.contains("client requested protocol")) {
      return "it does not speak TLS 1.3";
    }
    return null;
  }
}
