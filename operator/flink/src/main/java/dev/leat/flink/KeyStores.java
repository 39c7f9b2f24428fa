package dev.leat.flink;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;

/**
 * Converts the PEM files of a pod into the key stores that Java reads: {@code KeyStores DIRECTORY CERTIFICATE KEY AUTHORITY...}
 *
 * <p>The store {@code pods} has the certificate that the pods of the application show to each other, and its key. The store
 * {@code trust} has Java's authorities and those in the files that exist.
 */
public final class KeyStores {
    /** Java demands one. The files never leave the pod. */
    private static final char[] PASSWORD = "changeit".toCharArray();

    private KeyStores() {}

    public static void main(String[] args) throws IOException, GeneralSecurityException {
        Path directory = Path.of(args[0]);
        KeyStore pods = empty();
        pods.setKeyEntry("pods", key(Path.of(args[2])), PASSWORD, certificates(Path.of(args[1])));
        write(pods, directory.resolve("pods"));

        Path known = Path.of(System.getProperty("java.home"), "lib", "security", "cacerts");
        KeyStore trust = Files.exists(known) ? KeyStore.getInstance(known.toFile(), PASSWORD) : empty();
        for (String file : List.of(args).subList(3, args.length)) {
            if (Files.exists(Path.of(file))) {
                for (Certificate certificate : certificates(Path.of(file))) {
                    trust.setCertificateEntry("leat-" + trust.size(), certificate);
                }
            }
        }
        write(trust, directory.resolve("trust"));
    }

    private static KeyStore empty() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        return store;
    }

    private static Certificate[] certificates(Path file) throws IOException, GeneralSecurityException {
        try (InputStream input = Files.newInputStream(file)) {
            return CertificateFactory.getInstance("X.509").generateCertificates(input).toArray(Certificate[]::new);
        }
    }

    private static PrivateKey key(Path file) throws IOException, GeneralSecurityException {
        byte[] bytes = Base64.getMimeDecoder().decode(Files.readString(file).replaceAll("-----.*-----", ""));
        return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(bytes));
    }

    private static void write(KeyStore store, Path file) throws IOException, GeneralSecurityException {
        try (OutputStream output = Files.newOutputStream(file)) {
            store.store(output, PASSWORD);
        }
    }
}
