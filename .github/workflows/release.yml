# Drafts a GitHub release with the signed bundle. A maintainer uploads it to Maven Central: see docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  metadata:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Compare the POM and the changelog with the repository and the tag
        run: |
          require() { grep -qx "$2" "$1" || { echo "::error file=$1::$1 lacks the line: $2"; exit 1; }; }
          require pom.xml "  <url>$GITHUB_SERVER_URL/$GITHUB_REPOSITORY</url>"
          require pom.xml "  <version>${GITHUB_REF_NAME#v}</version>"
          require CHANGELOG.md "## ${GITHUB_REF_NAME#v} (....-..-..)"

  test:
    needs: metadata
    uses: ./.github/workflows/ci.yml

  draft:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          gpg-private-key: ${{ secrets.GPG_PRIVATE_KEY }}
          gpg-passphrase: MAVEN_GPG_PASSPHRASE
      - uses: ./.github/actions/maven
      - name: Build, sign and check the bundle
        env:
          GPG_FINGERPRINT: ${{ vars.GPG_FINGERPRINT }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
        run: tools/check-release --key "$GPG_FINGERPRINT"
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Pekko Raft ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)." \
            target/release/*-bundle.zip target/pekko-raft.jar target/pekko-raft
