// The style of report.html. The colours are those of Okabe and Ito, which remain distinct with the
// common forms of colour blindness. Text has darker shades of them (--*-ink), for its contrast.
#pragma once

#include "table/html.h"

namespace rift::chaos::report {

constexpr table::Literal html_style = R"css(
:root{--ink:#17202a;--soft:#56606c;--paper:#fbfbf9;--card:#fff;--line:#dfe3e8;--lane:#eceff2;--band:#e6eaf2;--edge:#44546a;
--ok:#009e73;--no:#d55e00;--no-back:#fbe3d3;--maj:#0072b2;--min:#9c4a79;--on:#fff;--gold:#e69f00;--old:#f0e442;
--ok-ink:#00694d;--no-ink:#a34700;--maj-ink:#005c91;--warn-ink:#755c00;color-scheme:light dark}
@media screen and (prefers-color-scheme:dark){:root{--ink:#e8ebef;--soft:#a5b0bc;--paper:#12161b;--card:#1a2027;--line:#2f3944;--lane:#232b34;
--band:#2a3442;--edge:#a9b8cc;--ok:#16b384;--no:#f0803c;--no-back:#4a2a16;--maj:#4aa3df;--min:#d98cb8;--on:#12161b;--gold:#f0b429;
--ok-ink:#3cc99d;--no-ink:#f59a62;--maj-ink:#6cb8ea;--warn-ink:#e0b83a}}
*{box-sizing:border-box}
body{margin:0;background:var(--paper);color:var(--ink);font:16px/1.5 system-ui,-apple-system,"Segoe UI",Roboto,"Helvetica Neue",Arial,sans-serif}
main{max-width:1180px;margin:0 auto;padding:22px 28px 40px}
main>.card,details>.card{margin-top:14px}
main>details.card{margin-top:8px;padding-block:10px}details.card>summary{font-size:16px;font-weight:600}
main>h2{font-size:24px;margin:36px 0 10px}main>h2>small{display:block;font-size:15px}
.patterns{position:absolute;width:0;height:0}.on-narrow{display:none}.wait{fill:url(#lines)}
.compare td small,.compare tbody th small{display:block}.compare td>span{font-weight:650}.compare thead th{white-space:normal}
.compare tr>:first-child{position:sticky;left:0;background:var(--card);white-space:normal}
.top{display:flex;flex-wrap:wrap;justify-content:space-between;gap:0 16px;color:var(--soft);font-size:14px;margin:0 0 6px}
.top b{color:var(--ink)}
h1{font-size:26px;line-height:1.2;margin:4px 0 14px;letter-spacing:-.01em;font-weight:650;overflow-wrap:anywhere}
h2{font-size:15px;margin:0 0 8px;font-weight:650;overflow-wrap:anywhere}
main>.card>h2{font-size:21px;line-height:1.3;margin-bottom:12px}
main>.card>h2>small{display:block;font-size:14px;font-weight:400;color:var(--soft)}
h3{font-size:16px;margin:20px 0 8px;font-weight:650;overflow-wrap:anywhere}
em{font-style:normal;font-weight:750;border-bottom:3px solid var(--gold)}
p,li{overflow-wrap:anywhere}
ul{margin:6px 0;padding-left:20px}
small{color:var(--soft);font-weight:400}
.pair{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,420px),1fr));gap:14px}
.pair>:first-child:nth-last-child(3){grid-column:1/-1}
.card{background:var(--card);border:1px solid var(--line);border-radius:10px;padding:14px 18px;min-width:0}
.say{border-left:5px solid var(--maj)}.say.ap{border-left-color:var(--gold)}
.say h2{display:flex;flex-wrap:wrap;align-items:center;gap:0 10px;font-size:18px;margin-bottom:4px}
.say h2 small{font-size:14px}
.say p{margin:0;font-size:17px;line-height:1.45}
.say .reason{margin-top:8px;font-size:15px;color:var(--no-ink)}
.say .chip{margin-left:auto}
.chip{display:inline-block;padding:1px 10px;border-radius:99px;font-size:13px;font-weight:650;border:1.5px solid;white-space:nowrap}
.chip.cost{background:var(--gold);border-color:var(--gold);color:#17202a}
.good{color:var(--ok-ink)}.bad{color:var(--no-ink)}.note{color:var(--maj-ink)}.warn{color:var(--warn-ink)}
.view{display:grid;grid-template-columns:minmax(230px,27%) 1fr;gap:14px;margin:14px 0}
.view svg{display:block;width:100%;height:auto}
.key{font-size:13px;color:var(--soft);margin:6px 0 0;display:flex;flex-wrap:wrap;gap:2px 14px;line-height:1.55}
.key svg{display:inline-block;width:auto;vertical-align:-2px;margin-right:5px}
.wide{overflow-x:auto}.wide>svg{display:block;width:100%;min-width:680px;height:auto}
.application{grid-column:1/-1}
table{border-collapse:collapse;width:100%;font-size:14.5px}
thead th{font-weight:500;color:var(--soft);font-size:13px;vertical-align:bottom;line-height:1.3}
th{text-align:left;white-space:nowrap}tbody th{font-weight:600}
th,td{padding:7px 14px 7px 0;border-bottom:1px solid var(--line)}
tr:last-child>*{border-bottom:0}
td{font-variant-numeric:tabular-nums;white-space:nowrap}
.promises th small{display:block;white-space:normal;min-width:190px}.promises td{white-space:normal;min-width:130px}
.promises td>span{font-weight:650;white-space:nowrap}.promises td small{display:block}
details{margin-top:10px;font-size:14.5px}
summary{cursor:pointer;color:var(--maj-ink)}
details:not(.card)>.wide{max-height:420px;overflow:auto;margin-top:6px}
.theorem{margin:0 0 14px;color:var(--soft)}
.control{margin-top:14px}.control h3{margin-top:6px}.control p{margin:0 0 6px}.control h2 small{display:block}.control .pair{gap:14px 36px}
.control tbody th{white-space:normal;font-weight:400}
.lead{font-weight:600;margin:10px 0 0}.more{color:var(--soft);font-size:14px;margin:8px 0 0}
.comic{list-style:none;margin:0;padding:0;display:grid;grid-template-columns:repeat(auto-fit,minmax(215px,1fr));gap:12px;counter-reset:panel}
.comic li{border:1px solid var(--line);border-radius:8px;padding:8px 12px 10px;background:var(--paper)}
.comic svg{display:block;width:100%;max-width:260px;height:auto;margin:0 auto}
.comic p{margin:4px 0 0;font-size:15px;line-height:1.4}
.comic p::before{counter-increment:panel;content:counter(panel) ". ";font-weight:650}
.cart-story{list-style:none;margin:0;padding:0;display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,480px),1fr));gap:14px;counter-reset:step}
.cart-story li{background:var(--card);border:1px solid var(--line);border-radius:10px;padding:14px 18px;min-width:0;break-inside:avoid}
.cart-story h2{font-size:18px;margin:0}.cart-story h2::before{counter-increment:step;content:counter(step) ". "}.cart-story p{margin:4px 0}
.cart-story li>div:has(figure){display:grid;grid-template-columns:repeat(auto-fit,minmax(220px,1fr));gap:10px 24px;margin-top:10px}
.cart-story td,.cart-story th{white-space:normal;overflow-wrap:normal;padding-right:6px;font-size:13px}.cart-story figure p{font-size:14.5px;line-height:1.35}.cart-story figure>svg{margin-top:4px}a{color:var(--maj-ink)}
.server{fill:var(--lane);stroke:var(--soft)}.client{fill:var(--ink)}.broken{stroke-dasharray:3 5}.cart-story .head{font-size:15px}.cart-story .strike{stroke-width:4}
svg .item{text-anchor:middle;font-size:20px;font-weight:600}svg .item.gone{text-decoration:line-through}
svg .reply{font-size:17px;font-weight:700;fill:var(--no-ink)}svg .reply.done{fill:var(--ok-ink)}
.charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,320px),1fr));gap:18px 22px;margin-bottom:18px}
.regions{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(480px,100%),1fr));gap:18px 36px;margin-top:20px}
figure{margin:0;min-width:0}figcaption{font-weight:600;font-size:14.5px;overflow-wrap:anywhere}
figure>svg{display:block;width:100%;height:auto}
pre{background:var(--lane);border-radius:6px;padding:10px 14px;overflow:auto;max-height:520px;margin:6px 0 0}
pre,code{font:13.5px/1.5 ui-monospace,SFMono-Regular,Menlo,Consolas,"DejaVu Sans Mono",monospace}
:focus-visible{outline:2px solid var(--maj);outline-offset:2px}
svg text{fill:var(--ink);font:12px system-ui,-apple-system,"Segoe UI",Roboto,Arial,sans-serif}
svg .axis{fill:var(--soft);text-anchor:middle;font-size:11px}svg .end{text-anchor:end}svg .head{fill:var(--soft);text-anchor:middle;font-size:11px}
svg .event{font-weight:650}svg .log{fill:var(--maj-ink);text-decoration:underline}svg.lanes{min-width:720px}
svg .title{font-size:15px;font-weight:650}svg .name{font-weight:400;fill:var(--soft);font-size:13px}
svg .ratio{font-size:15px;font-weight:650}svg .node{text-anchor:middle;fill:var(--on);font-size:14px;font-weight:650}
svg .word{text-anchor:middle;font-size:14px;font-weight:600}svg .gone{fill:var(--no-ink)}
.sheet{fill:var(--card);stroke:var(--soft);stroke-width:1.3}.strike{fill:none;stroke:var(--no);stroke-width:2}
.arrow{fill:none;stroke:var(--soft);stroke-width:1.8}.grid{stroke:var(--line)}
.curve{fill:none;stroke-width:2;stroke-linejoin:round}.c0{stroke:var(--maj)}.c1{stroke:var(--no);stroke-dasharray:6 3}
.c2{stroke:var(--min);stroke-dasharray:2 2.5}.c3{stroke:var(--ok);stroke-dasharray:9 3 2 3}
.maj{fill:var(--maj)}.min{fill:var(--min)}.lane{fill:var(--lane)}.ok{fill:var(--ok)}.no{fill:url(#hatch)}.old{fill:url(#dots)}.old-back{fill:var(--old)}.old-dot{fill:#6b5b00}
.lane,.ok,.old,.no{shape-rendering:crispEdges}
.no-back{fill:var(--no-back)}.no-line{fill:var(--no)}.band{fill:var(--band)}.fault{fill:var(--card);stroke:var(--edge)}
.edge{stroke:var(--edge);stroke-width:1.5;stroke-dasharray:4 3}.tick{stroke:var(--soft)}.bracket{fill:none;stroke:var(--soft)}
.link{stroke:var(--soft);stroke-width:1.6}.cut{stroke:var(--no);stroke-width:1.4;stroke-dasharray:5 5}
.crown{fill:var(--gold);stroke:#17202a;stroke-width:.9;stroke-linejoin:round}.crown.past{fill:var(--card);stroke:var(--gold);stroke-width:1.4}
@media(max-width:820px){.view{grid-template-columns:minmax(0,1fr)}h1{font-size:24px}main{padding:14px}.card{padding:12px 14px}
.view section:first-child svg{max-width:340px;margin:0 auto}.key svg{margin:0 5px 0 0!important}}
@media(max-width:600px){.on-wide{display:none}.on-narrow{display:block}main>.card>h2{font-size:18px}
.comic{gap:8px}.comic li{display:grid;grid-template-columns:44% 1fr;gap:8px;align-items:center;padding:6px}.comic p{font-size:14px}}
@page{size:A4;margin:14mm}
@media print{details.card::details-content{content-visibility:visible}body{font-size:11pt;background:#fff}main{padding:0;max-width:none}h1{font-size:20pt}.comic li,figure,tr,.say{break-inside:avoid}h2,h3{break-after:avoid}
.wide,pre,details:not(.card)>.wide{overflow:visible;max-height:none}td,th{white-space:normal;padding-right:8px;font-size:9pt}pre{white-space:pre-wrap}
.charts{grid-template-columns:1fr 1fr}.comic{grid-template-columns:1fr 1fr}}
)css";

}  // namespace rift::chaos::report
