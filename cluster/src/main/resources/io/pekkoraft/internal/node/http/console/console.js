// The entry point of the web console (console.html), which shows the nodes, Raft groups, projections and entities of a
// cluster. This module polls the cluster's status (see ClusterStatus.java), and passes it to the modules that draw the
// sections of the page.

import { $, text } from './dom.js';
import { pollCluster } from './api.js';
import { drawCluster } from './cluster.js';
import { offerEntities } from './entities.js';
import { drawGroup } from './group.js';
import { pollProjections } from './projections.js';
import { initTheme } from './theme.js';
import { drawTraffic } from './traffic.js';

let shownAt = null;

function onStatus(status) {
  shownAt = Date.now();
  connection('live', 'Live');
  text($('self'), status.self);
  drawCluster(status);
  drawGroup(status);
  drawTraffic(status);
  offerEntities(status);
  pollProjections(status);
}

function onFailure() {
  connection('lost', 'Disconnected');
  document.title = 'Disconnected \u2013 Pekko Raft';
  const age = shownAt ? ` The status below is ${Math.round((Date.now() - shownAt) / 1000)} s old.` : '';
  text($('banner'), `This node does not answer.${age} Every other node has the same console.`);
}

function connection(state, label) {
  document.body.dataset.connection = state;
  text($('connection').querySelector('span'), label);
  $('banner').hidden = state === 'live';
}

initTheme();
pollCluster(onStatus, onFailure);
