package io.raftoral.workflow.internal.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests whom a line of the access file matches, and when it is reported. */
class AccessSpellingTest {
  private static final String SECRET = "0123456789abcdef0123";

  private static AccessPolicy load(String lines) {
    AccessPolicy policy = new AccessPolicy("proxy certificate sso\n" + lines);
    assertThat(policy.problems()).as("%s", lines).isEmpty();
    return policy;
  }

  private static boolean admits(AccessPolicy policy, String groups) {
    return policy.user("nobody", List.of(groups), "sso").has(Permission.READ);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          "Customer Support"        | a,Customer Support      | Customer                  | false
          'Customer Support' #it's  | Customer Support        | customer support          | false
          “Customer Support”        | Customer Support        | Support                   | false
          "Team # 1" # a, "b"       | Team # 1                | Team                      | false
          sre # on call, by night   | sre                     | on call                   | false
          sre   #on call            | sre                     | SRE                       | false
          Kim@Example.com #lead     | kim@example.COM         | \u212aim@example.com      | false
          Team #1                   | Team #1                 | Team                      | true
          sre // on call            | sre // on call          | sre                       | true
          *                         | *                       | sre                       | true
          ${ADMINS}                 | ${ADMINS}               | ADMINS                    | true
          a@example.com b           | a@example.com b         | a@example.com             | true
          CN=Admins                 | CN=Admins,OU=Wiki       | CN=Admins2,OU=Wiki        | true
          "CN=Admins"               | CN=Admins               | CN=Admins,OU=Wiki         | false
          CN=Admins, OU=Ops         | cn=admins,ou=ops        | CN=Admins,OU=Wiki         | false
          CN=Ops\\, EU,DC=a         | CN=Ops\\, EU,DC=a       | CN=Ops\\, US,DC=a         | false
          sre                       | CN=x,DC=a,sre           | CN=x\\,sre,DC=a           | false
          """)
  void aGroupMatchesWhatItSpells(String written, String member, String stranger, boolean warns) {
    AccessPolicy policy = load("reader group " + written);
    assertThat(admits(policy, member)).isTrue();
    assertThat(admits(policy, stranger)).isFalse();
    assertThat(policy.warnings()).hasSize(warns ? 1 : 0);
  }

  @Test
  void anLdapGroupMatchesExactlyItsMembersInAnyList() {
    List<String> groups =
        new ArrayList<>(
            List.of(
                "CN=A,OU=Ops",
                "CN=A,OU=Wiki",
                "CN=B,OU=Ops",
                "CN=A,OU=Ops,DC=x",
                "CN=A,OU=Ops,DC=x,DC=y",
                "CN=B,CN=A,OU=Ops,DC=x",
                "CN=B\\,CN=A,OU=Ops",
                "CN=A,CN=Users,DC=x",
                "CN=Users,DC=x",
                "cn=A,o=Shop,c=FR",
                "A",
                "Ops"));
    Random random = new Random(1);
    for (int i = 0; i < 200; i++) {
      Collections.shuffle(groups, random);
      List<String> own = groups.subList(0, random.nextInt(groups.size()));
      for (String group : groups) {
        assertThat(admits(load("reader group " + group), String.join(",", own)))
            .as("%s in %s", group, own)
            .isEqualTo(own.contains(group));
      }
    }
  }

  @Test
  void everyKindOfLineTakesQuotesCommentsAndCapitals() {
    AccessPolicy policy =
        load(
            "Starter, Reader\tCertificate \"shop\" #web\nworker token gpu '"
                + SECRET
                + "' tasks=a # b\nreader user Ada@Example.com");
    assertThat(policy.certificate("shop").caller().has(Permission.UPDATE)).isTrue();
    assertThat(policy.token(SECRET)).isNotNull();
    assertThat(policy.user("ada@example.com", List.of(), "sso").has(Permission.READ)).isTrue();
    assertThat(policy.warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"%s\"", "'%s'", "“%s”"})
  void aTokensNameMayBeQuoted(String quotes) {
    for (String name : List.of("ada", "Ada Lovelace", "Team # 1")) {
      String rest = quotes.formatted(name) + " " + SECRET + " # 'a' \"b\" " + SECRET;
      AccessPolicy policy = load("reader token " + rest);
      assertThat(policy.token(SECRET))
          .as("%s", rest)
          .isNotNull()
          .extracting(grant -> grant.caller().user())
          .isEqualTo(name);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"" + SECRET,
        SECRET + "'",
        SECRET + "\u00a0",
        "\u200b" + SECRET,
        "<paste-your-token-here>",
        "__RAFTORAL_OPERATOR_TOKEN__",
        "@raftoral.operator.token@",
        "#{RaftoralOperatorToken}#",
        "$raftoral_operator_token"
      })
  void aSuspectTokenKeepsWorkingAndIsReported(String token) {
    AccessPolicy policy = load("operator token ci " + token);
    assertThat(policy.token(token)).isNotNull();
    assertThat(policy.warnings())
        .singleElement()
        .asString()
        .contains("line 2", "literally")
        .doesNotContain(token);
  }

  @Test
  void twoSpellingsOfOneUserAreRefused() {
    AccessPolicy policy =
        new AccessPolicy("operator user Ada@example.com\nreader user ada@example.com");
    assertThat(policy.user("Ada@example.com", List.of(), "sso").roles()).isEmpty();
    assertThat(policy.problems()).singleElement().asString().contains("line 2", "same user");
  }

  @Test
  void quotesAreNoPartOfATokenOrName() {
    AccessPolicy policy = load("reader token ci '" + SECRET + "'\nreader group \"sre\"");
    assertThat(policy.token("'" + SECRET + "'")).isNull();
    assertThat(admits(policy, "\"sre\"")).isFalse();
    assertThat(new AccessPolicy("reader token ci '" + SECRET.substring(1) + "'").problems())
        .hasSize(1);
  }

  @Test
  void anErrorNamesANonBreakingSpace() {
    assertThat(new AccessPolicy("reader\u00a0group a").problems())
        .singleElement()
        .asString()
        .contains("non-breaking space");
  }

  @Test
  void aGroupWithoutAProxyIsReported() {
    assertThat(new AccessPolicy("reader group a").warnings())
        .singleElement()
        .asString()
        .contains("proxy");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "${%s}",
        "\"${%s}\"",
        "ci-${%s:-none}",
        "$%s",
        "$(%s)",
        "%%%s%%",
        "{{.Values.%s}}",
        "${{secrets.%s}}"
      })
  void anUnexpandedTokenLoadsAndGrantsNothing(String syntax) {
    String token = syntax.formatted("RAFTORAL_OPERATOR_TOKEN");
    for (AccessPolicy policy :
        List.of(load("operator token ci " + token), load("proxy token ci " + token))) {
      assertThat(policy.isEmpty()).isFalse();
      assertThat(policy.token(token)).isNull();
      assertThat(policy.token(token.replace("\"", ""))).isNull();
      assertThat(policy.warnings()).singleElement().asString().contains("unexpanded");
    }
  }

  @Test
  @Tag("long")
  void anyLineLoadsOrIsReported() {
    List<String> pieces =
        List.of(
            "a", "B", " ", "\t", "#", "\"", "'", "“", "”", "@", "CN=", "dc=", "\\", ",", "$", "{",
            "*", "\u00a0", "\u2028", "\u0085", "\ud800");
    Random random = new Random(1);
    for (int i = 0; i < 10_000; i++) {
      String name =
          String.join(
                  "",
                  random
                      .ints(1 + random.nextInt(7), 0, pieces.size())
                      .mapToObj(pieces::get)
                      .toList())
              .strip();
      if (name.isEmpty() || name.contains(",") || List.of(name.split("\\s+")).contains("#")) {
        AccessPolicy policy = new AccessPolicy("reader group " + name);
        assertThat(policy.problems()).hasSize(policy.isEmpty() ? 1 : 0);
        assertThat(admits(policy, "")).isFalse();
        continue;
      }
      String word = name.replaceAll("\\s", "");
      // A leading quote would start a quoted token.
      String token = word.replaceFirst("^[\"'“]+", "") + SECRET + word;
      AccessPolicy policy =
          load(
              "reader group "
                  + name
                  + "\nstarter user "
                  + name
                  + "\nreader token "
                  + word
                  + " "
                  + token);

      assertThat(admits(policy, "")).isFalse();
      assertThat(policy.token(token)).as("%s", token).isNotNull();
      assertThat(policy.warnings()).noneMatch(warning -> warning.contains(SECRET));
    }
  }
}
