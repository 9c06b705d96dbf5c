package com.example.libraries;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Writes a CA and certificates for three nodes and a client. */
final class Certificates {
  static final String CLUSTER = "hosts";

  private Certificates() {}

  static void write(Path directory) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair authority = generator.generateKeyPair();
    var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(authority.getPrivate());
    long serial = 0;
    for (String name : List.of("ca", "n1", "n2", "n3", "client")) {
      KeyPair keys = name.equals("ca") ? authority : generator.generateKeyPair();
      var certificate =
          new JcaX509v3CertificateBuilder(
              new X500Name("CN=ca"),
              BigInteger.valueOf(++serial),
              Date.from(Instant.now().minusSeconds(60)),
              Date.from(Instant.now().plus(Duration.ofDays(1))),
              new X500Name("CN=" + name),
              keys.getPublic());
      if (name.equals("ca")) {
        certificate.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
      } else {
        String uri =
            "urn:raftoral:" + CLUSTER + (name.equals("client") ? ":client:" : ":node:") + name;
        certificate.addExtension(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(new GeneralName(GeneralName.uniformResourceIdentifier, uri)));
      }
      writePem(
          directory.resolve(name + ".pem"), "CERTIFICATE", certificate.build(signer).getEncoded());
      writePem(directory.resolve(name + ".key"), "PRIVATE KEY", keys.getPrivate().getEncoded());
    }
  }

  private static void writePem(Path file, String label, byte[] der) throws IOException {
    Files.writeString(
        file,
        "-----BEGIN %s-----\n%s\n-----END %s-----\n"
            .formatted(label, Base64.getMimeEncoder().encodeToString(der), label));
  }
}
