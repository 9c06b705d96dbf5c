import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { BASE, SUMMARY, VERSION, contents, sitePath } from '../repository.js';

export default defineConfig({
  title: 'Raftoral',
  description: SUMMARY,
  base: BASE,
  srcDir: 'target/pages',
  srcExclude: ['public/**'],
  outDir: 'target/html',
  cacheDir: 'target/cache',
  metaChunk: true,
  // links.js checks the links instead.
  ignoreDeadLinks: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // The search index is one large chunk, which is loaded on the first search.
  vite: { build: { chunkSizeWarningLimit: 2000 } },

  // The pages are written for GitHub, so anchors, braces and diagrams must mean the same here.
  markdown: {
    anchor: { slugify: slug },
    attrs: { disable: true },
    config(markdown) {
      // As in the navigation bar, a link to the Javadoc must bypass the router.
      markdown.core.ruler.push('javadoc', state => {
        for (const token of state.tokens.flatMap(block => block.children ?? [])) {
          if (/\/api\/io\/raftoral\/.*\.html/.test(String(token.attrGet('href')))) token.attrSet('target', '_self');
        }
      });
      const fence = markdown.renderer.rules.fence;
      markdown.renderer.rules.fence = (tokens, index, ...rest) =>
        tokens[index].info === 'mermaid'
          ? `<MermaidDiagram source="${encodeURIComponent(tokens[index].content)}" />`
          : (fence?.(tokens, index, ...rest) ?? '');
    },
  },

  themeConfig: {
    nav: [
      { text: 'Tutorial', link: '/docs/tutorial' },
      // The target keeps VitePress's router from handling a page that it has not built.
      { text: 'Javadoc', link: '/api/index.html', target: '_self' },
      { text: `Version ${VERSION}`, link: '/CHANGELOG' },
    ],
    sidebar: contents().map((section, index) => ({
      text: section.title,
      collapsed: index > 0,
      items: section.pages.map(page => ({
        text: page.title,
        link: `/${sitePath(page.file).replace(/((?<=\/)index)?\.md$/, '')}`,
      })),
    })),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        // These functions are serialized for the browser, so they can use nothing outside themselves.
        miniSearch: {
          options: {
            // Readers type whole questions. Drop the words that every page has, and match singular with plural.
            processTerm: term =>
              /^(an?|and|are|be|can|do|does|for|how|i|if|in|is|it|my|of|on|raftoral|the|to|what|when|why|with)$/i.test(term)
                ? null
                : term.toLowerCase().replace(/ies$/, 'y').replace(/(?<=..[^s])s$/, ''),
          },
          searchOptions: {
            fuzzy: term => (term.length > 5 ? 0.15 : false),
            // The manual ranks above the project's history and internals.
            boostDocument: id => (/\/(docs\/[\w-]+\.html|python\/)#/.test(id) ? 1 : 0.3),
          },
        },
      },
    },
  },
});
