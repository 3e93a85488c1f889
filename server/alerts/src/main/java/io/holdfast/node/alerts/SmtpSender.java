package io.holdfast.node.alerts;

import io.holdfast.node.alerts.AlertTransport.Delivery;
import io.holdfast.standard.AlertResource.Mail;
import io.holdfast.standard.AlertResource.Tls;
import io.holdfast.standard.Endpoint;
import jakarta.mail.Address;
import jakarta.mail.AuthenticationFailedException;
import jakarta.mail.Authenticator;
import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.PasswordAuthentication;
import jakarta.mail.SendFailedException;
import jakarta.mail.Session;
import jakarta.mail.internet.MimeMessage;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.eclipse.angus.mail.smtp.SMTPTransport;
import org.jspecify.annotations.Nullable;

/** Sends a message as plain-text mail. If TLS is configured, it is mandatory and the server's name is verified. */
final class SmtpSender {
    private static final int CONNECT_TIMEOUT_MILLIS = 10_000;
    private static final Pattern STATUS_PATTERN = Pattern.compile("[2-5]\\d\\d(?:[ -][245]\\.\\d{1,3}\\.\\d{1,3})?");

    /** Matches SMTP replies that rule out password login: unsupported or weak mechanism (RFC 4954), Exchange Online's codes. */
    private static final Pattern PASSWORDS_DISABLED_PATTERN = Pattern.compile("(504|534).*|.* 5\\.7\\.(30|139)");

    private SmtpSender() {}

    /** Blocks until the mail is sent or the calling virtual thread is interrupted. With OAuth, the password is an access token. */
    static Delivery send(Mail mail, String password, SSLContext tls, OutgoingMessage outgoing)
            throws IOException, MessagingException {
        Session session = session(mail, password, tls);
        MimeMessage message = new MimeMessage(session);
        message.setFrom(mail.from());
        message.setRecipients(Message.RecipientType.TO, String.join(",", mail.to()));
        // "=?" would start a MIME encoded word, which can decode to any character.
        message.setSubject(outgoing.subject().replace("=?", "= ?"), "UTF-8");
        message.setText(outgoing.text(), "UTF-8");
        message.setHeader("Auto-Submitted", "auto-generated");
        message.saveChanges();
        message.setHeader(
                "Message-ID",
                "<" + outgoing.id() + mail.from().substring(mail.from().indexOf('@')) + ">");
        try (Socket socket = connect(mail.smtp())) {
            SMTPTransport transport = (SMTPTransport) session.getTransport("smtp");
            transport.connect(mail.tls() == Tls.IMPLICIT ? wrapInTls(socket, mail.smtp(), tls) : socket);
            try {
                transport.sendMessage(message, message.getAllRecipients());
            } finally {
                quit(transport);
            }
            return Delivery.COMPLETE;
        } catch (AuthenticationFailedException e) {
            throw new IOException(loginRefused(mail, String.valueOf(e.getMessage())));
        } catch (SendFailedException e) {
            if (e.getValidSentAddresses() == null || e.getValidSentAddresses().length == 0) {
                throw e;
            }
            List<String> deferred = toStrings(e.getValidUnsentAddresses());
            List<String> refused = new ArrayList<>(mail.to());
            refused.removeAll(toStrings(e.getValidSentAddresses()));
            refused.removeAll(deferred);
            String refusal = "mail server %s refuses %s; the others were notified"
                    .formatted(mail.smtp(), String.join(", ", refused));
            return new Delivery(refused.isEmpty() ? Optional.empty() : Optional.of(refusal), deferred);
        }
    }

    private static List<String> toStrings(Address @Nullable [] addresses) {
        return addresses == null
                ? List.of()
                : Arrays.stream(addresses).map(Address::toString).toList();
    }

    /** Shows only the status codes of the reply, because its text may repeat the password. */
    private static String loginRefused(Mail mail, String reply) {
        Matcher codes = STATUS_PATTERN.matcher(reply);
        String status = codes.lookingAt() ? codes.group().replace('-', ' ') : "no status";
        boolean noMechanism = reply.startsWith("No authentication mechanisms");
        String advice;
        if (status.startsWith("4")) {
            advice = "The failure is temporary";
        } else if (mail.oauth().isPresent()) {
            advice = noMechanism
                    ? "It does not offer XOAUTH2"
                    : "Check that the OAuth client may send from this mailbox";
        } else if (noMechanism || PASSWORDS_DISABLED_PATTERN.matcher(status).matches()) {
            advice = "Password logins may be switched off there: use --oauth-token-url, or a relay";
        } else {
            advice = "Check the password, and that password logins are allowed";
        }
        return "it rejected the login of user %s (%s). %s".formatted(mail.user().orElse(""), status, advice);
    }

    private static void quit(SMTPTransport transport) {
        try {
            transport.close();
        } catch (MessagingException e) {
            // A failed QUIT does not change whether the mail was accepted.
        }
    }

    private static Session session(Mail mail, String password, SSLContext tls) {
        Properties settings = new Properties();
        settings.setProperty("mail.from", mail.from());
        settings.setProperty("mail.smtp.host", mail.smtp().host());
        settings.setProperty("mail.smtp.auth", String.valueOf(mail.user().isPresent()));
        settings.setProperty("mail.smtp.auth.mechanisms", mail.oauth().isPresent() ? "XOAUTH2" : "PLAIN LOGIN");
        settings.setProperty("mail.smtp.starttls.required", String.valueOf(mail.tls() == Tls.STARTTLS));
        settings.setProperty("mail.smtp.ssl.checkserveridentity", "true");
        settings.setProperty("mail.smtp.sendpartial", "true");
        settings.setProperty("mail.smtp.quitwait", "false");
        settings.putAll(Map.of("mail.smtp.ssl.socketFactory", tls.getSocketFactory()));
        return Session.getInstance(settings, new Authenticator() {
            @Override
            protected PasswordAuthentication getPasswordAuthentication() {
                return new PasswordAuthentication(mail.user().orElse(""), password);
            }
        });
    }

    private static Socket connect(Endpoint server) throws IOException {
        IOException failed = new IOException("it has no address");
        for (InetAddress address : InetAddress.getAllByName(server.host())) {
            Socket socket = new BoundedSocket();
            try {
                // Keep the configured host name, which STARTTLS verifies, instead of the reverse
                // DNS name.
                socket.connect(
                        new InetSocketAddress(
                                InetAddress.getByAddress(server.host(), address.getAddress()), server.requirePort()),
                        CONNECT_TIMEOUT_MILLIS);
                return socket;
            } catch (IOException e) {
                socket.close();
                failed = e;
            }
        }
        throw failed;
    }

    private static Socket wrapInTls(Socket plain, Endpoint server, SSLContext tls) throws IOException {
        SSLSocket socket =
                (SSLSocket) tls.getSocketFactory().createSocket(plain, server.host(), server.requirePort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    /** Limits the bytes read, because the mail library buffers a response of any length. */
    private static final class BoundedSocket extends Socket {
        private int remainingBytes = 256 * 1024;

        @Override
        public InputStream getInputStream() throws IOException {
            return new FilterInputStream(super.getInputStream()) {
                @Override
                public int read(byte[] into, int offset, int length) throws IOException {
                    int count = super.read(into, offset, length);
                    remainingBytes -= Math.max(0, count);
                    if (remainingBytes < 0) {
                        throw new IOException("its response is too long");
                    }
                    return count;
                }
            };
        }
    }
}
